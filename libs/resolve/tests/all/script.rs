use crate::fixture::check;

#[test]
fn modules_and_packages() {
    check(
        r#"
--- tsconfig.json
{ // Comments are allowed.
  "compilerOptions": { "paths": { "@lib/*": ["src/lib/*"] }, } }
--- src/lib/index.ts
export * from "./hidden"
export * from "./codec.js"
export { default as Store } from "./store"
--- src/lib/hidden.ts
function parse() {}
export function join() {}
--- src/lib/codec.ts
export function parse«=parse»() {}
export type Id«=type» = string
export const Id«=value» = 1
--- src/lib/store.ts
export default class Db«=db» {}
--- src/legacy.js
function tidy«=tidy»() {}
module.exports = { tidy }
--- src/main.ts
import { parse as read, Store, Id } from "./lib"
import * as codec from "@lib/codec"
import { join } from "node:path"
import { round } from "@acme/money"
const { tidy } = require("./legacy")
const id: Id«type» = Id«value»
read«parse»(new Store«db»(), codec.parse«parse», join«!», round«round», tidy«tidy»)
--- money:package.json
{ "name": "@acme/money", "main": "dist/index.js" }
--- money:src/index.ts
export const round«=round» = () => 1
"#,
    );
}

#[test]
fn receivers_and_contextual_types() {
    check(
        r#"
--- a.tsx
interface Circle { kind: "circle"; size«=circle»: number }
interface Square { kind: "square"; size«=square»: number }
interface Factory {
    (name: string): Circle
    <T>(value: T, count: number): T
}
class Box<in out T> { constructor(readonly item«=item»: T) {} }
function Badge(props: { title«=title»: string }) {}
declare function isSquare(value: unknown): value is Square
async function run(shape: Circle | Square, all: Promise<Box<Square>[]>, make: Factory, any) {
    if (shape.kind === "square") shape.size«square»
    if (isSquare(any)) any.size«square»
    any.size«?»;
    (await all).map(({ item«item»: square }) => square.size«square»).join«!»()
    const made: Square = { kind: "square", size«square»: make("a").size«circle» }
    make(made, 2).size«square»
    return <Badge title«title»="a" />
}
--- b.js
function Queue() { this.length«=length» = 0 }
Queue.prototype.push«=push» = function () { this.length«length»++ }
new Queue().push«push»()
"#,
    );
}

#[test]
fn arrow_functions_promises_and_derived_types() {
    check(
        r#"
--- a.ts
interface Job { id«=job»: number; next?: Job }
interface Other { id«=other»: string }
interface States { idle: { job: undefined }; busy: { job«=busy»: Job } }
type Renamed = Omit<Job, "id"> & { id«=renamed»: string }
declare const make: new <T«=t»>(item: T) => T«t»
declare function submit(first: Other, second: Job): void
class Queue {
    size«=size» = 0
    listen(socket: WebSocket) { socket.onopen = () => this.size«size» }
}
async function declared(): Promise<Job> { return { id«job»: 1 } }
async function inferred(job: Job) { return job }
function run(state: States[keyof States], renamed: Renamed, job: Parameters<typeof submit>[1], id«=id»: string) {
    state.job«busy»
    renamed.id«renamed»
    inferred(job).then(done => 1 + done.next!.id«job»)
    submit({ id«other» }, job)
    const plain = { id«id» }
    const jobs = []
    jobs.push(job)
    jobs[0].id«job»
}
"#,
    );
}

#[test]
fn global_that_the_repository_defines_is_not_external() {
    check("
--- globals.js
window.track = function () {};
globalThis.report = function report() {};
export function fetch() {}
--- legacy.js
function helper() {}
--- main.js
import './globals.js';
export const all = [track«?»(), report«?»(), window.track«?»(), helper«?»(), fetch«!»(), window.fetch«?»()];
");
}
