export function format(date: Date) {
  return date.toISOString();
}
