// A ledger. A transfer books its debit, waits for a check of the payment, and books its credit, in one transaction.

import postgres from "postgres";
import { serve, sleep } from "./service.cjs";

const PAYMENT_CHECK_MS = 200;
const sql = postgres({ host: "db", user: "pawl", database: "postgres", max: 4 });

serve({
  "POST /transfers": ({ body: transfer }) => sql.begin(async (transaction) => {
    await transaction`insert into ledger values (${transfer}, -10)`;
    await sleep(PAYMENT_CHECK_MS);
    await transaction`insert into ledger values (${transfer}, 10)`;
    return "booked";
  }),
});
