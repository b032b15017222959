use crate::fixture::check;

#[test]
fn packages_and_imports() {
    check(
        r#"
--- src/a/Types.java
package a;
public class Types«=types» { public static int raw«=raw»(int t) { return t; } public static final int MAX«=max» = 1; }
--- src/a/List.java
package a;
public class List {}
--- src/b/Types.java
package b;
public class Types { public static int raw(int t) { return t; } }
--- src/b/Kind.java
package b;
public enum Kind«=kind» { OPEN«=open», CLOSED }
--- src/a/Token.java
package a;
import b.*;
import java.util.List«!»;
import static a.Types.MAX;
import org.money.Cents«cents»;
class Token {
  int size«=field»;
  int raw() { return 0; }
  int size«=method»() { return size«field» + size«method»(); }
  int go(Kind«kind» kind, List«!»<String> names) {
    switch (kind) { case OPEN«open»: return MAX«max»; }
    return Types«types».raw«raw»(names.size«!»());
  }
}
--- money:src/main/java/org/money/Cents.java
package org.money;
public class Cents«=cents» {}
"#,
    );
}

#[test]
fn overloads_generics_and_lambdas() {
    check(
        r#"
--- Out.java
import java.util.*;
class Base<T> { T get() { return null; } void put«=object»(Object o) {} }
record Item(String name«=name») {}
interface Visitor { void visit(Item item); }
class Out extends Base<Item> {
  void put«=string»(String s) {}
  void put«=long»(long n) {}
  void put«=item»(Item item) {}
  void put«=two»(int a, int... more) {}
  void each(Visitor visitor) {}
  void run(Map<String, List<Item>> groups) {
    put«string»("a"); put«long»(1); put«item»(get()); put«two»(1, 2, 3); put«object»(this);
    each(item -> item.name«name»());
    groups.get("a").stream().filter(item -> item.name«name»().isEmpty«!»());
    var first = get();
    new Object() { String show() { return first.name«name»() + toString«!»(); } };
  }
}
"#,
    );
}

#[test]
fn results_of_the_standard_library_choose_overloads() {
    check(
        r#"
--- Out.java
class Out {
  void put(boolean b) {}
  void put«=long»(long n) {}
  void put«=char»(char c) {}
  void put«=chars»(char[] all) {}
  public int hashCode() { return super.hashCode«!»(); }
  void run(Number n, String s) { put«long»(n.longValue()); put«char»(s.charAt(0)); put«chars»(s.toCharArray()); }
}
"#,
    );
}
