// The types of wit/*.wit, as they appear in JavaScript.

declare module "ax:plugin/log@1.0.0" {
  export function write(line: string): void;
}

declare module "ax:plugin/config@1.0.0" {
  export function get(key: string): string | undefined;
}

declare module "ax:plugin/http@1.0.0" {
  /** Throws an error whose `payload` contains the reason. */
  export function get(url: string): { status: number; body: string };
}

declare module "ax:plugin/search@1.0.0" {
  /** Throws an error whose `payload` contains the reason. */
  export function find(query: string, limit: number): { files: Found[]; complete: boolean };
}

type Span = { start: number; end: number };
type Definition = Span & { kind: string };
type FilteredFile = { repo: string; path: string; text: string };
type AnalysedFile = FilteredFile & { language: string; definitions: Definition[] };
type Findings = { tags: string[]; fields: { name: string; value: string }[]; definitions: Definition[]; references: Uint32Array };
type Verdict = { tag: "keep" } | { tag: "skip"; val: string } | { tag: "redact"; val: Span[] };
type Question = { query: string; todayMs: bigint };
type Match = { repo: string; path: string; language: string; labels: string[]; matchedLines: number };
type Hit = Match & { score: number; signals: { name: string; value: number }[]; committedAtMs: bigint; size: bigint };
type Found = Match & { lines: { number: number; text: string }[] };
