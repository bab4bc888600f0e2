package io.synap.middleware;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.net.Socket;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

final class VertxMonitorTest extends MiddlewareContract {
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final Semaphore ends = new Semaphore(0);

    @Override
    int start(RequestMonitor monitor) {
        Router router = Router.router(vertx);
        router.route()
                .failureHandler(context ->
                        context.response().setStatusCode(context.statusCode()).end());
        router.route("/orgs/*").handler(context -> {
            if (context.queryParams().contains("stranger")) {
                context.fail(401);
            } else {
                context.next();
            }
        });
        router.get("/users/:id").handler(context -> {
            MonitoredRequest request = VertxMonitor.of(context).orElseThrow();
            request.setUser("ann");
            var _ = context.end(request.correlationId());
        });
        router.post("/echo")
                .handler(BodyHandler.create(false))
                .handler(context -> context.response()
                        .putHeader("Set-Cookie", "a=hidden")
                        .end(context.body().buffer()));
        router.get("/fail").handler(_ -> {
            throw new IllegalStateException("on purpose");
        });
        router.get("/stream").handler(this::stream);
        router.get("/files/*").handler(RoutingContext::end);
        router.getWithRegex("/v\\d+").handler(RoutingContext::end);
        Router members = Router.router(vertx);
        members.get("/").handler(RoutingContext::end);
        members.get("/members/:member").handler(RoutingContext::end);
        router.route("/orgs/:org/*").subRouter(members);
        return vertx.createHttpServer()
                .requestHandler(new VertxMonitor(monitor, router))
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
    }

    private void stream(RoutingContext context) {
        HttpServerResponse response =
                context.response().setChunked(true).endHandler(_ -> {}).closeHandler(_ -> ends.release());
        continuations.add(() -> response.end("two"));
        var _ = response.write("one");
    }

    @AfterAll
    void stop() {
        vertx.close().await();
    }

    @Test
    void requestIsRecordedUnderItsFullRouteTemplateIncludingSubRouters() throws Exception {
        assertThat(recorded("/users/7/")).isEqualTo("200 /users/:id");
        assertThat(recorded("/orgs/acme/members/7")).isEqualTo("200 /orgs/:org/members/:member");
        assertThat(recorded("/orgs/acme/members/7?stranger")).isEqualTo("401 /orgs/:org/members/:member");
        assertThat(recorded("/orgs/acme/")).isEqualTo("200 /orgs/:org");
        assertThat(recorded("/orgs/acme/other")).isEqualTo("404 (unmatched)");
        assertThat(recorded("/files/a/b.txt")).isEqualTo("200 /files/*");
        assertThat(recorded("/v12")).isEqualTo("200 /v\\d+");
    }

    @Test
    void requestIsRecordedWithStatus200IfClientDisconnectsDuringTheResponse() throws Exception {
        ends.drainPermits();
        try (Socket socket = open("GET /stream HTTP/1.1\r\nHost: shop\r\n\r\n")) {
            assertThat(socket.getInputStream().read()).isPositive();
        }
        assertHas(receiver.take(), "{'status':200, 'response_bytes':3}");
        ends.acquire();
        continuations.clear();
    }
}
