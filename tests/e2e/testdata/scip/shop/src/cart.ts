import { format, Priced } from "@acme/money";

export class Cart implements Priced {
  total() {
    return 1250;
  }
}

export const label = "🛒 für " + format(new Cart().total());
