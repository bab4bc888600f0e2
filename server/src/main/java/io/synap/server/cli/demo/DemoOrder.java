package io.synap.server.cli.demo;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.random.RandomGenerator;

/** Immutable. One checkout, with the logs and request records that the shop's services write for it. */
record DemoOrder(long number, long timeMillis, int customer, int product, int paymentMillis) {
    static final List<String> PRODUCTS =
            List.of("kettle", "teapot", "grinder", "mug", "scale", "filter", "thermos", "jug");

    private static final List<String> COUNTRIES = List.of("US", "US", "US", "DE", "DE", "GB", "FR", "BR", "JP");
    private static final int CUSTOMERS = 200;
    private static final int PAYMENT_TIMEOUT_MILLIS = 800;

    /** During an incident the payment database has no free connections, and most payments time out. */
    static DemoOrder random(RandomGenerator random, long number, long timeMillis, boolean incident) {
        int paymentMillis = incident ? random.nextInt(500, 1500) : 25 + (int) (30 * random.nextExponential());
        return new DemoOrder(
                number,
                timeMillis,
                random.nextInt(CUSTOMERS),
                random.nextInt(PRODUCTS.size()),
                Math.min(PAYMENT_TIMEOUT_MILLIS, paymentMillis));
    }

    static int price(int product) {
        return 9 + 7 * product;
    }

    boolean isPaid() {
        return paymentMillis < PAYMENT_TIMEOUT_MILLIS;
    }

    String correlationId() {
        return "order-" + number;
    }

    String requestId() {
        return "checkout-" + number;
    }

    JsonObject json() {
        return JsonObject.of(
                "order", number, "customer", customer, "product", PRODUCTS.get(product), "total", price(product));
    }

    JsonArray logs() {
        String outcome = isPaid()
                ? "order " + number + " paid in " + paymentMillis + " ms"
                : "payment of order " + number + " failed: database connection timed out";
        JsonArray logs = JsonArray.of(log(2, "info", "customer " + customer + " placed order " + number));
        if (customer % 25 == 0) {
            logs.add(log(4, "warn", "stock of product " + product + " is low"));
        }
        return logs.add(log(paymentMillis + 7, isPaid() ? "info" : "error", outcome));
    }

    private JsonObject log(int afterMillis, String level, String message) {
        return JsonObject.of(
                "time",
                Instant.ofEpochMilli(timeMillis + afterMillis).toString(),
                "level",
                level,
                "message",
                message,
                "correlation_id",
                correlationId(),
                "request_id",
                requestId());
    }

    String databaseLog() {
        return Instant.ofEpochMilli(timeMillis + 11)
                + (isPaid()
                        ? " INFO transaction committed in " + paymentMillis / 4 + " ms\n"
                        : " ERROR connection pool exhausted, " + (20 + customer) + " clients waiting\n");
    }

    JsonArray requests() {
        JsonObject checkout = request("storefront", "POST", "/checkout", isPaid() ? 201 : 502, 0, paymentMillis + 12)
                .put("id", requestId())
                .put("correlation_id", correlationId());
        if (!isPaid()) {
            checkout.put(
                    "capture",
                    JsonObject.of("body", json().encode(), "response_body", "{\"error\":\"payment failed\"}"));
        }
        JsonArray requests = new JsonArray();
        for (int view = 0; view < customer % 4; view++) {
            requests.add(request(
                    "storefront",
                    "GET",
                    "/products/" + product,
                    customer == 1 ? 404 : 200,
                    -100 * view - 50,
                    3 + product));
        }
        return requests.add(request("payments", "POST", "/charges", isPaid() ? 201 : 503, 6, paymentMillis)
                        .put("correlation_id", correlationId())
                        .put("causation_id", requestId()))
                .add(checkout);
    }

    private JsonObject request(
            String service, String method, String path, int status, int afterMillis, int durationMillis) {
        return JsonObject.of("service", service, "method", method, "path", path, "status", status)
                .put("time_ms", timeMillis + afterMillis)
                .put("duration_ms", durationMillis)
                .put("geo", JsonObject.of("country", COUNTRIES.get(customer % COUNTRIES.size())));
    }
}
