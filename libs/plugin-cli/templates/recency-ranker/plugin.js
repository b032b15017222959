// Ranks recently changed files higher.

import { get } from "ax:plugin/config@1.0.0";

const DAY_MS = 86_400_000;

/** @type {(question: Question, hits: Hit[]) => Float64Array} */
export const rank = (question, hits) => {
  const [weight, days] = [Number(get("weight")), Number(get("days"))];
  return Float64Array.from(hits, (hit) => {
    const age = Math.max(0, Number(question.todayMs - hit.committedAtMs)) / DAY_MS;
    return hit.score + weight / (1 + age / days);
  });
};
