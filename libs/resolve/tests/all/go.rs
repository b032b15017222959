use crate::fixture::check;

#[test]
fn packages_and_modules() {
    check(
        r#"
--- go.mod
module example.com/app
--- gin.go
package gin
func New«=new»() int { return 1 }
--- bind/url_windows.go
package bind
func parse() {}
--- bind/url_linux.go
package bind
func parse«=parse»() {}
--- bind/json.go
package bind
import (
	"errors"
	"net/url"
	web "example.com/app"
	"example.com/money/v2/cents"
)
func Bind(req«=req» int, url *url.URL«!») error {
	first, err«=err» := web.New«new»(), parse«parse»()
	second, err := cents.Round«round»(req«req»)
	println(first, second, err«err»)
	return errors.New«!»("x")
}
--- money:go.mod
module example.com/money/v2
--- money:cents/round.go
package cents
func Round«=round»(x int) (int, error) { return x, nil }
"#,
    );
}

#[test]
fn receivers() {
    check(
        r#"
--- types.go
package p
import "sync"
type Group struct { Name«=name» string }
type Engine struct { Group; sync.Mutex; routes map[string][]*Route }
type Route struct { Name«=route» string }
type List[T any] struct { items []T }
type Names map[string]int
--- methods.go
package p
func (g *Group) Any«=any»() {}
func (r Route) Any«=other»() {}
func (r Route) Lock() {}
func (l *List[E]) First() (E, bool) { return l.items[0], true }
--- use.go
package p
func run(e *Engine, list List[Route], value any, Name«=key» string) {
	e.Any«any»()
	e.Lock«!»()
	for _, route := range e.routes["x"] { route.Any«other»() }
	first, _ := list.First()
	first.Any«other»()
	switch v := value.(type) { case *Group: v.Any«any»(); case Route: v.Any«other»() }
	_ = []Route{{Name«route»: Name«key»}}
	_ = Names{Name«key»: len(Group{Name«name»: ""}.Name«name»)}
}
"#,
    );
}
