package io.synap.server.simulation.workload;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command in the form of each transport. Immutable. All forms return the value of the RESP reply.
 *
 * @param resp the Redis command; empty if there is none
 * @param prelude the Redis commands that precede {@code resp} on its connection, each after the previous reply. They
 *     must change nothing by themselves. With a prelude, {@code respDecoder} receives the list of all replies
 * @param name the command's name in a JSON envelope
 * @param route an equivalent REST request as method, path and body; empty if there is none
 */
record Command(
        Retry retry,
        List<String> resp,
        List<List<String>> prelude,
        Decoder<@Nullable Object> respDecoder,
        String name,
        String payload,
        Decoder<JsonNode> jsonDecoder,
        List<String> route,
        long waitMillis) {

    /** When a command may be sent again after an unknown outcome. */
    enum Retry {
        ALWAYS,
        WITH_NUMBER,
        WITH_RETRY_ID,
        NEVER
    }

    /** Converts a successful reply. */
    interface Decoder<T extends @Nullable Object> {
        @Nullable
        Object decode(T reply);
    }

    /**
     * Creates a command without a prelude, REST route or wait.
     *
     * @param resp the arguments, separated by spaces
     * @param fields the members of the JSON payload, with single quotes
     */
    static Command of(Retry retry, String resp, String name, String fields, Decoder<JsonNode> jsonDecoder) {
        return new Command(
                retry, split(resp), List.of(), reply -> reply, name, jsonObject(fields), jsonDecoder, List.of(), 0);
    }

    static String jsonObject(String fields) {
        return "{" + fields.replace('\'', '"') + "}";
    }

    private static List<String> split(String arguments) {
        return arguments.isEmpty() ? List.of() : List.of(arguments.split(" ", -1));
    }

    Command withRespDecoder(Decoder<@Nullable Object> decoder) {
        return new Command(retry, resp, prelude, decoder, name, payload, jsonDecoder, route, waitMillis);
    }

    Command withPrelude(List<String> commands) {
        return new Command(
                retry,
                resp,
                commands.stream().map(Command::split).toList(),
                respDecoder,
                name,
                payload,
                jsonDecoder,
                route,
                waitMillis);
    }

    Command withRoute(String method, String path, String body) {
        return new Command(
                retry,
                resp,
                prelude,
                respDecoder,
                name,
                payload,
                jsonDecoder,
                List.of(method, "/api/v1" + escape(path), body),
                waitMillis);
    }

    Command withWait(long millis) {
        return new Command(retry, resp, prelude, respDecoder, name, payload, jsonDecoder, route, millis);
    }

    /** Percent-encodes the braces of hash tags. */
    static String escape(String path) {
        return path.replace("{", "%7B").replace("}", "%7D");
    }

    /** Returns the elements of an array reply; a null reply has none. */
    static List<?> elements(@Nullable Object reply) {
        return reply == null ? List.of() : (List<?>) reply;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        prelude.forEach(step -> text.append(String.join(" ", step)).append("; "));
        return resp.isEmpty() ? name + " " + payload : text + String.join(" ", resp);
    }
}
