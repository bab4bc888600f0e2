package io.synap.analysis.shipper;

import static io.synap.analysis.shipper.Texts.malformed;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.parse.Received;
import io.synap.analysis.store.Json;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Elasticsearch's bulk API: a line with an action, then a line with a document. Each action gets a result. Stateless. */
final class Bulk implements Protocol {
    /** The official clients refuse a server without the second header. */
    private static final Map<String, String> HEADERS =
            Map.of("Content-Type", "application/json", "X-Elastic-Product", "Elasticsearch");

    private static final Set<String> ACTIONS = Set.of("index", "create", "update", "delete");
    private static final String RSYSLOG_TIME = "timereported";
    /** Clients choose the form of their requests by it. */
    private static final String VERSION = "8.19.0";
    /** The buffer of the answer doubles, and is copied twice. */
    private static final int ANSWER_COPIES = 4;

    private record Action(String name, String index) {}

    @Override
    public String name() {
        return "bulk";
    }

    /** One response to the first requests of clients: the version, the health and the licence. */
    static Reply info() {
        return reply(
                200,
                Json.write(Map.of(
                        "name", "synap",
                        "cluster_name", "synap",
                        "status", "green",
                        "version", Map.of("number", VERSION, "build_flavor", "default"),
                        "license", Map.of("status", "active", "type", "basic"))));
    }

    @Override
    public Reply.Bytes receive(Request request, Payload payload, Shipment shipment) throws IOException {
        byte[] body = payload.bytes();
        String index = request.text("index", "");
        StringBuilder items = new StringBuilder();
        for (int at = nextLine(body, 0); at < body.length; ) {
            Action action = action(body, at, index);
            int document = nextLine(body, JsonValue.lineEnd(body, at));
            // After a line that is no action, the next action must not be taken for its document.
            boolean hasDocument = document < body.length
                    && (action == null
                            ? action(body, document, index) == null
                            : !action.name().equals("delete"));
            String error = shipment.read(() -> line(action, body, hasDocument ? document : -1));
            String item = "{\"" + (action == null ? "index" : action.name()) + "\":" + result(error) + "}";
            shipment.take((long) ANSWER_COPIES * item.length());
            items.append(items.isEmpty() ? "" : ",").append(item);
            at = hasDocument ? nextLine(body, JsonValue.lineEnd(body, document)) : document;
        }
        boolean errors = shipment.commit().rejected() > 0;
        items.insert(0, "{\"took\":0,\"errors\":" + errors + ",\"items\":[").append("]}");
        return reply(200, items.toString().getBytes(UTF_8));
    }

    /** Skips empty lines. */
    private static int nextLine(byte[] body, int from) {
        return JsonValue.skipBlanks(body, from, body.length);
    }

    /** Null if the line is no action. */
    private static @Nullable Action action(byte[] body, int at, String defaultIndex) {
        try {
            JsonValue action =
                    JsonValue.object(body, at, JsonValue.lineEnd(body, at)).after(null);
            if (action == null || !ACTIONS.contains(action.name())) {
                return null;
            }
            JsonValue index = action.member("_index");
            return new Action(action.name(), index == null ? defaultIndex : index.text());
        } catch (SynapException other) {
            return null;
        }
    }

    /** @param document its position; -1 if the action has none */
    private static Received line(@Nullable Action action, byte[] body, int document) {
        if (action == null) {
            throw malformed("the line is no action such as {\"index\":{}}");
        }
        if (action.name().equals("update") || action.name().equals("delete")) {
            throw malformed("logs cannot be changed; the action must be index or create");
        }
        if (document < 0) {
            throw malformed("the action has no document");
        }
        JsonValue json = JsonValue.object(body, document, JsonValue.lineEnd(body, document));
        String text = json.text();
        Attributes attributes = new Attributes();
        attributes.put("index", action.index());
        long timeNanos = text.contains(RSYSLOG_TIME) ? readRsyslog(json, attributes) : 0;
        return new Received(text, action.index(), timeNanos, attributes.map(), true);
    }

    /** Takes the level from rsyslog's default template, and returns its time. In other logs a priority is no level. */
    private static long readRsyslog(JsonValue json, Attributes attributes) {
        try {
            JsonValue time = json.member(RSYSLOG_TIME);
            JsonValue priority = json.member("priority");
            if (time == null || priority == null) {
                return 0;
            }
            attributes.put("level", priority.text());
            return Nanos.of(time);
        } catch (SynapException otherTemplate) {
            return 0;
        }
    }

    private static String result(@Nullable String error) {
        return error == null
                ? "{\"status\":201}"
                : new String(failure(400, "illegal_argument_exception", error), UTF_8);
    }

    /** rsyslog ignores the status: it drops its lines after any JSON, and sends them again after other text. */
    @Override
    public Reply.Bytes refuse(Request request, int status, String code, String message) {
        return Protocol.isTemporary(status)
                ? Protocol.super.refuse(request, status, code, message)
                : reply(status, failure(status, code.toLowerCase(Locale.ROOT), message));
    }

    private static byte[] failure(int status, String type, String reason) {
        return Json.write(Map.of("status", status, "error", Map.of("type", type, "reason", reason)));
    }

    private static Reply.Bytes reply(int status, byte[] json) {
        return new Reply.Bytes(status, HEADERS, ByteBuffer.wrap(json));
    }
}
