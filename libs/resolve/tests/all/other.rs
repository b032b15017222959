//! Languages that have only generic rules.

use crate::fixture::check;

#[test]
fn receiver_has_its_declared_or_constructed_type() {
    check(
        "
--- A.cs
class Aa { public void Run«=cs_a»() {} }
--- B.cs
class Bb { public void Run«=cs_b»() {} }
--- Main.cs
class Main {
  Aa field;
  void Go(Bb? b, List<Bb> list) {
    var made = new Aa(f(1));
    var chained = new Aa().Next();
    b.Run«cs_b»(); made.Run«cs_a»(); field.Run«cs_a»(); list.Run«?»(); chained.Run«?»();
    { Aa twice = f(); }
    { Bb twice = f(); twice.Run«?»(); }
  }
}
--- Kk.kt
class Kk {
  fun run«=kt»() {}
}
--- main.kt
fun go(k: Kk?) {
  val made = Kk()
  val chained = Kk()
    .next()
  k?.run«kt»()
  made.run«kt»()
  chained.run«?»()
}
--- a.scala
class Sc { def run«=scala»() = 1 }
object Go { def go(s: Sc, f: Sc => Int) = s.run«scala»() + f.run«?»() }
--- a.swift
class Sw { func run«=swift»() {} }
func go(s: Sw) { s.run«swift»() }
--- a.php
<?php
class Ph { function run«=php»() {} }
function go(Ph $given, Other|Ph $either) {
  $made = new Ph();
  $given->run«php»(); $made->run«php»(); $either->run«?»();
}
--- a.rb
class Rb
  def run«=rb»; end
end
def go
  made = Rb.new
  changed = Rb.new
  changed = other
  made.run«rb»
  changed.run«?»
end
",
    );
}

#[test]
fn import_selects_a_package_in_any_repository_or_names_a_library() {
    check(
        "
--- Own.kt
package app.own
class Store
class Duration {
  fun parse() {}
}
fun String.shout() {}
class Outer {
  class Inner«=inner»
}
--- lib:Store.java
package shop.data;
public class Store«=store» { public void open«=open»() {} }
--- main.kt
package app
import app.own.Outer.Inner
import java.time.Duration
import shop.data.Store
fun go(store: Store«store», time: Duration«!», nested: Inner«inner») {
  store.open«open»()
  Duration.parse«!»()
  time.parse«!»()
  time.shout«?»()
}
--- Own.php
<?php
namespace App\\Own;
class Logger {}
class Cart«=cart» {}
--- main.php
<?php
use App\\Own\\Cart;
use Monolog\\Logger;
function go(Cart«cart» $cart, Logger«!» $logger) {}
",
    );
}

#[test]
fn member_of_an_unindexed_type_is_external_unless_the_index_may_define_it() {
    check(
        "
--- Log.cs
namespace Acme.Tools;
class Log {
  public void WriteLine() {}
  public static void Dump(this object value) {}
}
--- Main.cs
using Short = Acme.Tools.Log;
class Main {
  void Go() { Trace.WriteLine«!»(); Short.WriteLine«?»(); Trace.Dump«?»(); Acme.Tools«?».Log.Go(); }
}
class Page : Base<Log> {
  void Go() { Console.WriteLine«!»(); Model.WriteLine«?»(); }
}
--- lib:parser.rb
class Parser
  def self.parse; end
end
--- main.rb
JSON.parse«!»(text)
Parser.parse«?»(text)
",
    );
}

#[test]
fn loop_pattern_lambda_or_type_test_hides_the_declared_type() {
    check(
        "
--- a.cs
class Cs {
  Cs a;
  void Go«=go»() { foreach (var a in xs) a.Go«?»(); }
  void Lambda() { Each(a => a.Go«?»()); }
  void Pattern() { if (o is Other a) a.Go«?»(); this.a.Go«go»(); }
  void Plain() { Use(a); a.Go«go»(); }
}
--- a.swift
class Sw { func go() {} }
func loop(a: Sw) { for a in xs { a.go«?»() } }
func unwrap(a: Sw) { if let a = o { a.go«?»() } }
--- a.scala
class Sc { def go(a: Sc) = o match { case a: Other => a.go«?»() } }
--- a.dart
class Da {
  void go«=dart»(Da a) { a.go«dart»(); for (var a in xs) { a.go«?»(); } }
}
--- a.kt
import java.io.File
class Mine {
  fun mine(f: File) { if (f is Mine) f.mine«?»() }
  fun other(f: File) { when (f) { is Mine -> f.mine«?»() } }
}
--- a.php
<?php
use Psr\\Log;
class Ph {
  function go(Ph $a) { foreach ($xs as $key => $a) { $a->go«?»(); } }
  function test(Log $a) { if ($a instanceof Ph) { $a->go«?»(); } }
}
--- a.rb
class Rb
  def go
    a = Rb.new
    a, b = other
    a.go«?»
  end
end
",
    );
}

#[test]
fn member_has_the_kind_that_its_use_needs() {
    check(
        "
--- a.php
<?php
class Line {
  public $format;
  function format«=method»(Line $line) { $line->format«method»(); }
}
--- a.kt
class Pipe {
  fun source«=function»() {}
  val source«=property» = 1
  fun go(pipe: Pipe) { use(pipe.source«property», pipe.source«function»()) }
}
--- a.rb
class Rb
  def self.both«=class»; end
  def both«=instance»
    a = Rb.new
    a.both«instance»
    Rb.both«class»
  end
end
",
    );
}
