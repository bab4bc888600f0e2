package io.synap.server.transport.http;

import io.synap.analysis.loki.LokiApi;
import io.synap.analysis.share.ShareLinkPages;
import io.synap.analysis.shipper.LogLineIngestCommands;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.value.JsonResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Writes errors as RFC 9457 problems, and in the form of the hivellm/synap-compatible API. Thread-safe. */
final class ProblemDetailsWriter {
    private static final String TYPE_PREFIX = "urn:synap:error:";

    /** The commands whose errors also have the members {@code data} and {@code error} of their lists. */
    private static final Pattern MONITORING = Pattern.compile("(monitor|replay|jobs|trace)\\.");

    private ProblemDetailsWriter() {}

    /** Answers with an error in the form of the route. */
    static void answer(HttpServerExchange exchange, ErrorCode code, String detail) {
        if (exchange.rewritten != null) {
            exchange.rewritten.fail(code, detail);
            return;
        }
        exchange.status(code.httpStatus());
        RouteTable.Entry found = exchange.entry;
        if (found != null && found.route().dialect() == ApiDialect.SHORT) {
            writeShort(exchange.out(), code, detail);
        } else if (found != null
                && code.retryIsSafe()
                && found.route().command().equals(LogLineIngestCommands.BULK_NAME)) {
            // rsyslog would drop its lines after JSON.
            writeText(exchange, detail);
        } else if (found != null && found.route().command().startsWith(LokiApi.PREFIX)) {
            // Grafana and logcli show the body as it is.
            writeText(exchange, detail + " (" + code.name() + ")");
        } else if (found != null && found.route().isPublic() && HttpResponseWriter.isShown(exchange)) {
            exchange.contentType("text/html; charset=utf-8")
                    .out()
                    .raw(ShareLinkPages.error(code, detail).getBytes(StandardCharsets.UTF_8));
            exchange.replyHeader(HeaderNames.CONTENT_POLICY, ShareLinkPages.POLICY);
        } else {
            exchange.contentType(HeaderNames.PROBLEM);
            JsonResultEncoder out = exchange.out();
            writeMembers(out.beginObject(), code, detail, exchange.requestId());
            if (found != null && MONITORING.matcher(found.route().command()).lookingAt()) {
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

    private static void writeText(HttpServerExchange exchange, String text) {
        exchange.contentType("text/plain; charset=utf-8").out().raw((text + "\n").getBytes(StandardCharsets.UTF_8));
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
            exchange.replyHeader(HeaderNames.UPGRADE, "websocket");
            exchange.replyHeader(HeaderNames.CONNECTION, "Upgrade");
            exchange.replyHeader(HeaderNames.SOCKET_VERSION, "13");
        }
        if (code.httpStatus() == 401) {
            exchange.replyHeader(HeaderNames.AUTHENTICATE, HeaderNames.BEARER);
        }
        if (code.retryIsSafe()) {
            exchange.replyHeader(HeaderNames.RETRY_AFTER, "1");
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
