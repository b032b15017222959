// Prints the results of `node --test` as the JSON events of Rust's libtest, which tests/runner reads.
import { basename } from "node:path";
import { inspect } from "node:util";

/** @param {AsyncIterable<{type: string, data: any}>} events */
export default async function* report(events) {
  for await (const { type, data } of events) {
    if (type === "test:stdout" || type === "test:stderr") yield `${data.message.trimEnd()}\n`;
    if (type !== "test:fail" && (type !== "test:pass" || data.details.type === "suite")) continue;
    const test = { type: "test", name: `${basename(data.file ?? "")}: ${data.name}`, exec_time: data.details.duration_ms / 1000 };
    const skip = data.skip ?? data.todo;
    if (type === "test:fail") yield line({ ...test, event: "failed", stdout: inspect(data.details.error.cause ?? data.details.error) });
    else yield line(skip ? { ...test, event: "ignored", message: String(skip) } : { ...test, event: "ok" });
  }
  yield line({ type: "suite", event: "finished" });
}

/** @param {object} event */
function line(event) {
  return `${JSON.stringify(event)}\n`;
}
