use crate::fixture::check;

#[test]
fn c_linkage_headers_and_macros() {
    check(
        r#"
--- include/list.h
#ifdef _WIN32
#define LIMIT 1
#else
#define LIMIT«=limit» 2
#endif
#define cast(type, value) ((type)(value))
#define owner_of(value) cast(struct task *, (value)->data)
struct node { struct node *next«=next»; void *data; union { int id«=id»; }; };
typedef struct task«=tag» { struct node link«=link»; int next«=turn»; } task«=typedef»;
API int run(task *t);
--- other/list.h
#define LIMIT 3
--- other/run.c
static int run(void) { return 0; }
--- lib/run.c
int __init run«=run»(task *t) { return 0; }
--- main.c
#include <stdlib.h>
#include "include/list.h"
int before(void) { int item = 0; return item; }
void reserved_type(void) { __u32 __iomem *port«=port»; *port«port» = 0; }
int main(struct node *head) {
    task«typedef» *item«=item», first = { .next«turn» = LIMIT«limit» };
    list_for_each_entry(item, head, link«link») {
        run«run»(item«item»);
        if (item->link.next«next»->id«id») goto out«out»;
    }
out«=out»:
    free«!»(container_of(head, struct task«tag», link«link»));
    return owner_of(head)->next«turn»;
}
"#,
    );
}

#[test]
fn cpp_namespaces_members_and_overloads() {
    check(
        r#"
--- db.h
#include <memory>
namespace store {
class EXPORT Table«=table» {
 public:
  void Put(int key);
  void Put(const char* key);
  int size«=size»() const { return count_«count»; }
 private:
  int count_«=count» GUARDED_BY(mutex_);
};
template <typename T> struct Handle { T* operator->(); };
namespace log { class Table«=log» {}; }
}
--- db.cc
#include "db.h"
namespace store {
void Table::Put«=int»(int key) { count_«count»++; }
void Table::Put«=text»(const char* key) { Put«int»(1); }
}
--- main.cc
#include <map>
#include "db.h"
using store::Table«table»;
struct Cached : Table { void Fill() { Put«text»("a"); } };
void run(std::map<int, std::unique_ptr<Table>>& tables, store::Handle<Table> handle) {
  store::log::Table«log» other;
  for (auto& [key, table] : tables) table->Put«int»(tables.size«!»());
  tables.find(1)->second->size«size»();
  handle->size«size»();
}
"#,
    );
}

#[test]
fn macros_with_fields_and_include_guards() {
    check(
        r#"
--- object.h
#ifndef APP_CONFIG_H
#define APP_CONFIG_H
#ifdef _WIN32
typedef int handle;
#else
typedef long handle«=handle»;
#endif
#define LINK_FIELDS struct list *next«=next»;
#define OBJECT_HEAD \
  int count«=count»; /* references */ \
  LINK_FIELDS \
  void (*destroy«=destroy»)(void *); \
  union { int id«=id»; } u;
struct list {
  OBJECT_HEAD
  handle«handle» size«=size»;
};
#endif
--- main.c
#include "object.h"
int f(struct list *list) {
  list->destroy«destroy»(list->next«next»->size«size»);
  return list->count«count» + list->u.id«id»;
}
"#,
    );
}

#[test]
fn cpp_overloads_by_constness_width_and_temporaries() {
    check(
        r#"
--- a.cc
enum { kSize«=size» = 4 };
template <int N> struct Buffer {};
struct List {
  int begin«=const»() const { return 0; }
  int begin«=mutable»() { return 0; }
  void add«=copy»(const List& other) {}
  void add«=move»(List&& other) {}
  void put(int n) {}
  void put«=unsigned»(unsigned n) {}
  void put«=long»(long long n) {}
  int first() const { return begin«const»() + this->begin«const»(); }
};
struct Owner {
  List list;
  List* shared;
  Buffer<kSize«size»> buffer;
  int read() const { return list.begin«const»() + shared->begin«mutable»(); }
};
void run(const List& fixed, List list, unsigned int count, long long total, void* raw) {
  fixed.begin«const»();
  reinterpret_cast<List*>(raw)->begin«mutable»();
  list.add«copy»(fixed);
  list.add«move»(List());
  list.put«unsigned»(count);
  list.put«long»(total);
}
"#,
    );
}

#[test]
fn prototypes_without_a_definition_and_headers_that_look_like_c() {
    check(
        r#"
--- text.h
struct Text«=text» { int size; };
--- api.h
#include "text.h"
extern int verbose«=verbose»;
int checksum«=checksum»(Text«text» *text);
--- main.cc
#include <string>
#include "api.h"
void log(const std::string& line) {}
void log«=chars»(const char* line) {}
int main(std::string name) { log«chars»(name.c_str()); return checksum«checksum»(0) + verbose«verbose» + getpid«!»(); }
"#,
    );
}

#[test]
fn directives_in_prefixed_raw_strings_and_continued_comments_are_ignored() {
    check(
        r#"
--- main.cpp
auto text = u8R"(
#if 0
)";
// This comment continues. \
#if 0
int limit«=limit» = 1;
auto rest = u8R"(
#endif
#endif
)";
void print(const char *text);
void print«=wide»(const wchar_t *text, int size);
void run() { print«wide»(L"TEXT", limit«limit»); }
"#,
    );
}
