package io.synap.server.simulation.workload;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A command on a register, counter, list or key pair, with its sequential specification. Immutable.
 *
 * <p>The state is the list's items, or at most one value. The two keys of a pair are always written together with the
 * same value, so they behave like one register exactly if their transactions are atomic.
 *
 * @param effect maps a state to the state after the command
 * @param reply maps a state to the command's reply
 */
record KeyOperation(Command command, UnaryOperator<List<String>> effect, Command.Decoder<List<String>> reply) {
    /** The reply of an aborted transaction or an expired wait. It changes nothing, and is valid in any state. */
    static final String NO_EFFECT = "no effect";

    private static final String OK = "OK";

    static KeyOperation get(String key) {
        Command command = Command.of(Command.Retry.ALWAYS, "GET " + key, "kv.get", keyField(key), KeyOperation::value);
        return new KeyOperation(command.withRoute("GET", "/kv/" + key, ""), state -> state, KeyOperation::first);
    }

    static KeyOperation set(String key, String value) {
        String field = "'value':'" + value + "'";
        Command command = write("SET " + key + " " + value, "kv.set", keyField(key) + "," + field, _ -> OK);
        return new KeyOperation(
                command.withRoute("PUT", "/kv/" + key, Command.jsonObject(field)), _ -> List.of(value), _ -> OK);
    }

    /** SET with XX if {@code exists}, and otherwise with NX. */
    static KeyOperation setIf(String key, String value, boolean exists) {
        String flag = exists ? "xx" : "nx";
        Command command = write(
                "SET " + key + " " + value + " " + flag,
                "kv.set",
                keyField(key) + ",'value':'" + value + "','" + flag + "':true",
                json -> json.path("written").asBoolean() ? OK : null);
        return conditionalSet(command, value, state -> state.isEmpty() != exists);
    }

    static KeyOperation compareAndSet(String key, String expected, String value) {
        String resp = "SET " + key + " " + value + " IFEQ " + expected;
        return conditionalSet(
                write(resp, "redis.call", argsField(resp), json -> text(json.path("result"))),
                value,
                state -> state.contains(expected));
    }

    private static KeyOperation conditionalSet(Command command, String value, Predicate<List<String>> condition) {
        return new KeyOperation(
                command,
                state -> condition.test(state) ? List.of(value) : state,
                state -> condition.test(state) ? OK : null);
    }

    static KeyOperation delete(String key) {
        Command command = write(
                "DEL " + key,
                "kv.del",
                keyField(key),
                json -> json.path("deleted").asLong());
        return new KeyOperation(command, _ -> List.of(), state -> (long) state.size());
    }

    static KeyOperation getAndDelete(String key) {
        Command command = write("GETDEL " + key, "kv.getdel", keyField(key), KeyOperation::value);
        return new KeyOperation(
                command.withRoute("POST", "/kv/" + key + "/getdel", ""), _ -> List.of(), KeyOperation::first);
    }

    static KeyOperation increment(String key) {
        Command command = write(
                "INCR " + key,
                "kv.incr",
                keyField(key),
                json -> json.path("value").asLong());
        return new KeyOperation(
                command.withRoute("POST", "/kv/" + key + "/incr", ""),
                state -> List.of(Long.toString(successor(state))),
                KeyOperation::successor);
    }

    static KeyOperation push(String key, String item) {
        Command command = write(
                "RPUSH " + key + " " + item,
                "list.rpush",
                keyField(key) + ",'values':['" + item + "']",
                json -> json.path("length").asLong());
        return new KeyOperation(
                command, state -> Stream.concat(state.stream(), Stream.of(item)).toList(), state -> state.size() + 1L);
    }

    static KeyOperation pop(String key) {
        Command command = write(
                "LPOP " + key,
                "list.lpop",
                keyField(key),
                json -> text(json.path("values").path(0)));
        return new KeyOperation(command, KeyOperation::tail, KeyOperation::first);
    }

    static KeyOperation blockingPop(String key, int seconds) {
        Command command = write(
                        "BLPOP " + key + " " + seconds,
                        "list.blpop",
                        "'keys':['" + key + "'],'wait_ms':" + seconds * 1000L,
                        json -> json.path("found").asBoolean() ? value(json) : NO_EFFECT)
                .withRespDecoder(resp ->
                        resp == null ? NO_EFFECT : Command.elements(resp).getLast())
                .withWait(seconds * 1000L);
        return new KeyOperation(command, KeyOperation::tail, KeyOperation::first);
    }

    static KeyOperation range(String key) {
        Command command = Command.of(
                Command.Retry.ALWAYS,
                "LRANGE " + key + " 0 -1",
                "list.lrange",
                keyField(key) + ",'start':0,'stop':-1",
                json -> texts(json.path("values")));
        return new KeyOperation(command, state -> state, state -> state);
    }

    static KeyOperation getBoth(String left, String right) {
        Command command = Command.of(
                Command.Retry.ALWAYS,
                "MGET " + left + " " + right,
                "kv.mget",
                "'keys':['" + left + "','" + right + "']",
                json -> texts(json.path("values")));
        return new KeyOperation(command, state -> state, KeyOperation::twice);
    }

    static KeyOperation setBoth(String left, String right, String value) {
        Command command = write(
                String.join(" ", "MSET", left, value, right, value),
                "kv.mset",
                "'pairs':{'" + left + "':'" + value + "','" + right + "':'" + value + "'}",
                _ -> OK);
        return new KeyOperation(command, _ -> List.of(value), _ -> OK);
    }

    /**
     * A transaction that sets both keys and returns their previous values.
     *
     * @param watches whether a Redis client first watches and reads a key, which must then keep its value until EXEC
     */
    static KeyOperation swapBoth(String left, String right, String value, boolean watches) {
        List<String> writes = List.of("GETSET " + left + " " + value, "GETSET " + right + " " + value);
        List<String> prelude =
                new ArrayList<>(watches ? List.of("WATCH " + left, "GET " + left, "MULTI") : List.of("MULTI"));
        prelude.addAll(writes);
        String steps = writes.stream()
                .map(step -> "{'command':'redis.call','payload':{" + argsField(step) + "}}")
                .collect(Collectors.joining(","));
        Command command = write(
                        "EXEC",
                        "transaction.run",
                        "'commands':[" + steps + "]",
                        json -> texts(json.findValues("result")))
                .withPrelude(prelude)
                .withRespDecoder(resp -> execResult(Command.elements(resp), watches));
        return new KeyOperation(command, _ -> List.of(value), KeyOperation::twice);
    }

    private static @Nullable Object execResult(List<?> replies, boolean watches) {
        Object result = replies.getLast();
        if (!watches) {
            return result;
        }
        if (result == null) {
            return NO_EFFECT;
        }
        Object watched = replies.get(1);
        return Objects.equals(watched, Command.elements(result).getFirst())
                ? result
                : result + ", although the watched value was " + watched;
    }

    boolean isRead() {
        return command.retry() == Command.Retry.ALWAYS;
    }

    boolean canBePipelined() {
        return command.prelude().isEmpty() && command.waitMillis() == 0;
    }

    private static Command write(String resp, String name, String fields, Command.Decoder<JsonNode> decoder) {
        return Command.of(Command.Retry.WITH_NUMBER, resp, name, fields, decoder);
    }

    private static String keyField(String key) {
        return "'key':'" + key + "'";
    }

    private static String argsField(String resp) {
        return "'args':['" + resp.replace(" ", "','") + "']";
    }

    private static @Nullable String value(JsonNode json) {
        return text(json.isObject() ? json.path("value") : json);
    }

    private static @Nullable String text(JsonNode json) {
        return json.isNull() || json.isMissingNode() ? null : json.asText();
    }

    private static List<@Nullable String> texts(Iterable<JsonNode> array) {
        List<@Nullable String> texts = new ArrayList<>();
        array.forEach(element -> texts.add(text(element)));
        return texts;
    }

    private static @Nullable String first(List<String> state) {
        return state.isEmpty() ? null : state.getFirst();
    }

    private static List<@Nullable String> twice(List<String> state) {
        return Arrays.<@Nullable String>asList(first(state), first(state));
    }

    private static List<String> tail(List<String> state) {
        return state.isEmpty() ? state : state.subList(1, state.size());
    }

    private static long successor(List<String> state) {
        return state.isEmpty() ? 1 : Long.parseLong(state.getFirst()) + 1;
    }
}
