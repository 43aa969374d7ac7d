// A page that sends one of everything with Faro's SDK. Its query has the collector's URL and the key.
import { getWebInstrumentations, initializeFaro } from "@grafana/faro-web-sdk";
import { TracingInstrumentation } from "@grafana/faro-web-tracing";

import { checkOut } from "./cart.js";

const query = new URLSearchParams(location.search);
const { api } = initializeFaro({
  url: query.get("collector"),
  apiKey: query.get("key"),
  requestCompression: query.has("compress"),
  app: { name: "shop", version: "1.2.3", release: "r7", environment: "test" },
  user: { id: "customer-7" },
  instrumentations: [...getWebInstrumentations(), new TracingInstrumentation()],
});

api.pushLog(['the "cart" costs 5 €'], { level: "warn", context: { cart: "blue" } });
api.pushEvent("cart_opened", { items: "3" });
api.pushMeasurement({ type: "cart", values: { weight: 2.5 } });

api.getOTEL().trace.getTracer("shop").startActiveSpan("ask for the price", async (span) => {
  await (await fetch("/price")).text();
  span.end();
});

// Nothing catches this exception, so the SDK gets its stack from the browser.
setTimeout(() => {
  checkOut([]);
});
