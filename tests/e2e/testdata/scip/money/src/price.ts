export interface Priced {
  total(): number;
}

/** Formats an amount in cents. */
export function format(cents: number) {
  return (cents / 100).toFixed(2);
}
