package io.synap.server.transport.http;

import io.synap.extension.Extension;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.http.HttpMethod;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Writes errors as RFC 9457 problems, and in the form of the hivellm/synap-compatible API. Thread-safe. */
final class ProblemDetailsWriter {
    private static final String TYPE_PREFIX = "urn:synap:error:";

    /**
     * Matches the commands whose errors also have the {@code data} and {@code error} fields of their list responses.
     */
    private static final Pattern MONITORING = Pattern.compile("(monitor|replay|jobs|trace)\\.");

    private static final int RECONNECT_MILLIS_MIN = 1_000;
    private static final int RECONNECT_MILLIS_MAX = 5_000;

    private ProblemDetailsWriter() {}

    /** Writes an error response in the route's error format. */
    static void write(HttpServerExchange exchange, ErrorCode code, String detail) {
        if (exchange.transformingCall != null) {
            exchange.transformingCall.fail(code, detail);
            return;
        }
        if (isBackendOutage(exchange, code) && isEventSource(exchange)) {
            writeReconnect(exchange, code);
            return;
        }
        exchange.setStatus(code.httpStatus());
        HttpRouter.Entry entry = exchange.entry;
        if (entry != null && entry.route().dialect() == ApiDialect.SHORT) {
            writeShort(exchange.out(), code, detail);
        } else if (entry == null || !writeForExtension(exchange, entry.route(), code, detail)) {
            exchange.setContentType(HeaderNames.PROBLEM_JSON);
            JsonResultEncoder out = exchange.out();
            writeMembers(out.beginObject(), code, detail, exchange.requestId());
            if (entry != null && MONITORING.matcher(entry.route().command()).lookingAt()) {
                out.name("data")
                        .nullValue()
                        .name("error")
                        .beginObject()
                        .name("message")
                        .text(detail)
                        .endObject();
            }
            out.endObject();
        }
        addHeaders(exchange, code);
    }

    /** A backend that does not respond causes OVERLOADED, when the pending hook calls reach their limit. */
    private static boolean isBackendOutage(HttpServerExchange exchange, ErrorCode code) {
        return code == ErrorCode.HOOK_FAILED
                || code == ErrorCode.ISSUER_UNAVAILABLE
                || (code == ErrorCode.OVERLOADED && exchange.hookSession() != null);
    }

    private static boolean isEventSource(HttpServerExchange exchange) {
        return exchange.request().method().equals(HttpMethod.GET)
                && "text/event-stream".equals(exchange.header(HeaderNames.ACCEPT));
    }

    /** Writes a stream without events, because an {@code EventSource} never reconnects after an error status. */
    private static void writeReconnect(HttpServerExchange exchange, ErrorCode code) {
        // The microseconds of the arrival time are the jitter.
        int delayMillis = RECONNECT_MILLIS_MIN
                + Math.floorMod(exchange.startNanos() / 1_000, RECONNECT_MILLIS_MAX - RECONNECT_MILLIS_MIN);
        exchange.setContentType(HeaderNames.EVENT_STREAM)
                .addResponseHeader(HeaderNames.CACHE_CONTROL, HeaderNames.NO_STORE_NO_TRANSFORM)
                .out()
                .raw(("retry: " + delayMillis + "\n\n: " + code.name() + "\n\n").getBytes(StandardCharsets.US_ASCII));
    }

    /** Writes the error in an extension's own format. Returns false if no extension has a format for it. */
    private static boolean writeForExtension(
            HttpServerExchange exchange, HttpRoute route, ErrorCode code, String detail) {
        boolean isPage = route.isPublic() && HttpResponseWriter.isBrowserNavigation(exchange);
        for (Extension extension : ExtensionRegistry.ALL) {
            Extension.ErrorBody body = extension.errorBody(route.command(), code, detail, isPage);
            if (body != null) {
                boolean isHtml = !body.contentSecurityPolicy().isEmpty();
                exchange.setContentType(isHtml ? "text/html; charset=utf-8" : "text/plain; charset=utf-8")
                        .out()
                        .raw(body.text().getBytes(StandardCharsets.UTF_8));
                if (isHtml) {
                    exchange.addResponseHeader(HeaderNames.CONTENT_SECURITY_POLICY, body.contentSecurityPolicy());
                }
                return true;
            }
        }
        return false;
    }

    private static void writeMembers(JsonResultEncoder out, ErrorCode code, String detail, String requestId) {
        out.name("type")
                .text(TYPE_PREFIX + code.name())
                .name("title")
                .text(code.message())
                .name("status")
                .number(code.httpStatus())
                .name("detail")
                .text(detail)
                .name("code")
                .text(code.name())
                .name("request_id")
                .text(requestId)
                .name("retry_is_safe")
                .flag(code.retryIsSafe());
    }

    /** Adds the headers that tell a client what to do about an error. */
    private static void addHeaders(HttpServerExchange exchange, ErrorCode code) {
        if (code == ErrorCode.UPGRADE_REQUIRED) {
            exchange.addResponseHeader(HeaderNames.UPGRADE, "websocket");
            exchange.addResponseHeader(HeaderNames.CONNECTION, "Upgrade");
            exchange.addResponseHeader(HeaderNames.WEBSOCKET_VERSION, "13");
        }
        if (code.httpStatus() == 401) {
            exchange.addResponseHeader(HeaderNames.WWW_AUTHENTICATE, HeaderNames.BEARER_CHALLENGE);
        }
        if (code.retryIsSafe()) {
            exchange.addResponseHeader(HeaderNames.RETRY_AFTER, "1");
        }
    }

    private static void writeShort(JsonResultEncoder out, ErrorCode code, String detail) {
        out.beginObject()
                .name("error")
                .text(detail)
                .name("code")
                .text(code.name())
                .endObject();
    }
}
