use crate::fixture::check;

#[test]
fn scopes_and_imports() {
    check(
        r#"
--- src/pkg/__init__.py
from .codec import dumps as encode
from .shapes import *
--- src/pkg/json.py
def loads(text): pass
--- src/pkg/shapes.py
class Circle«=circle»: pass
--- src/pkg/codec.py
def dumps«=dumps»(value, indent«=indent»=0): return value
--- src/pkg/tag.py
import json
from .codec import dumps«dumps»
limit«=limit» = 1
class Serializer:
    limit = 2
    def dumps(self, value«=value»):
        json.loads«!»(len«!»(limit«limit»))
        return dumps«dumps»([value«item» for value«=item» in value«value»], indent«indent»=2)
--- tests/test_tag.py
import pkg, requests
from billing.api import charge«charge»
pkg.encode«dumps»(pkg.Circle«circle»(), pkg.codec.dumps«dumps», requests.loads«!»)
--- billing:billing/__init__.py
--- billing:billing/api.py
def charge«=charge»(): pass
"#,
    );
}

#[test]
fn receivers() {
    check(
        r#"
--- a.py
from dataclasses import dataclass
from typing import Generic, Optional, TypeVar
T = TypeVar("T")
class Other:
    def close(self): pass
class Base:
    def close«=base»(self): pass
class File(Base):
    def __init__(self, owner: "Optional[Base]"):
        self.owner«=owner» = owner
    def close«=file»(self):
        super().close«base»()
        self.owner«owner».close«base»()
    def __enter__(self): return self
    @property
    def parent(self) -> Base: ...
class Pool(Generic[T]):
    def take(self) -> T: ...
@dataclass
class Point:
    x«=x»: int
def run(files: dict[str, File], pool: Pool[File], thing):
    for name, file in files.items():
        file.parent.close«base»()
    with File(None) as opened:
        opened.close«file»()
    pool.take().close«file»()
    thing.close«?»()
    if isinstance(thing, File):
        thing.close«file»()
    Point(x«x»=1)
"#,
    );
}

#[test]
fn decorators_tests_and_lists() {
    check(
        r#"
--- a.py
from typing import Callable
class Task:
    def delay«=delay»(self): pass
def task(function) -> Task: ...
def retried(count) -> Callable[[Callable], Task]: ...
@task
def send(): pass
@retried(3)
def fetch(): pass
def run(thing):
    send.delay«delay»()
    fetch.delay«delay»()
    tasks = []
    tasks.append(Task())
    tasks[0].delay«delay»()
    first = isinstance(thing, Task) and thing.delay«delay»()
    second = not isinstance(thing, Task) or thing.delay«delay»()
    thing.delay«?»()
"#,
    );
}

#[test]
fn parameters_of_overrides_overloads_and_class_values() {
    check(
        r#"
--- a.py
from typing import Type, overload
class Node:
    def __init__(self, line«=line»): pass
    def walk«=walk»(self): pass
class Visitor:
    def visit(self, depth: int, node: Node): pass
class Printer(Visitor):
    def visit(self, depth, node):
        node.walk«walk»()
@overload
def parse(strict=False): ...
@overload
def parse(lazy«=lazy»=False): ...
def run(factory: Type[Node]):
    factory(line«line»=1)
    parse(lazy«lazy»=True)
"#,
    );
}

#[test]
fn undefined_name_is_external_only_if_it_is_built_in() {
    check(
        "
--- main.py
print«!»(KeyError«!», __file__«!», injected«?»)
",
    );
}
