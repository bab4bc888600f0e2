package io.synap.server.data.job;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.testkit.JsonWebSocketClient;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Starts and works on the jobs of one type over a WebSocket. JSON has ' for ", and $ for the type. Confined to one thread. */
final class JobTestClient implements AutoCloseable {
    final String type;
    final String queue;

    private final JsonWebSocketClient socket;
    private final Map<String, JsonNode> replies = new HashMap<>();
    private int requestCount;

    JobTestClient(JsonWebSocketClient socket, String type) {
        this.socket = socket;
        this.type = type;
        this.queue = JobStorageNames.queueOf(type);
    }

    /** Creates the type, or changes its settings. */
    JobTestClient declare(String settings) {
        var _ = call("jobs.create_type", "'type':'$','handler':'worker','upsert':true,'timeout_ms':600000" + settings);
        return this;
    }

    /** Sends a command, and returns the id of its request. */
    String send(String command, String fields) {
        return send("", command, fields);
    }

    /** Like {@link #send(String, String)}, as the request with this number in the type's idempotency session. */
    String sendNumbered(int number, String command, String fields) {
        IdempotencySessionId session = new IdempotencySessionId(1, type.hashCode());
        return send("'session':'" + session + "','number':" + number + ",", command, fields);
    }

    private String send(String envelope, String command, String fields) {
        String id = "r" + ++requestCount;
        socket.sendMessage("{" + envelope + "'request_id':'" + id + "','generated_id':true,'command':'" + command
                + "','payload':{" + fields.replace("$", type) + "}}");
        return id;
    }

    /** Returns the whole response to a request. */
    JsonNode response(String requestId) {
        try {
            while (!replies.containsKey(requestId)) {
                JsonNode next = socket.next();
                replies.put(next.path("request_id").asText(), next);
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return Objects.requireNonNull(replies.remove(requestId));
    }

    /** Whether a response has arrived before those that the test has read. */
    boolean hasResponse(String requestId) {
        return replies.containsKey(requestId);
    }

    /** Returns the result of a request that must succeed. */
    JsonNode result(String requestId) {
        JsonNode response = response(requestId);
        assertThat(response.path("success").asBoolean()).as("%s", response).isTrue();
        return response.path("payload");
    }

    JsonNode call(String command, String fields) {
        return result(send(command, fields));
    }

    /** Returns the response to a command that must fail. */
    String error(String command, String fields) {
        JsonNode response = response(send(command, fields));
        assertThat(response.path("success").asBoolean()).as("%s", response).isFalse();
        return response.toString();
    }

    JsonNode onQueue(String command, String fields) {
        return call(command, "'queue':'" + queue + "'" + fields);
    }

    JsonNode run(String key, String fields) {
        return call("jobs.run", "'type':'$','key':'" + key + "'" + fields);
    }

    JsonNode get(String key) {
        return call("jobs.get_run", "'id':'$:" + key + "','with_payload':true");
    }

    String status(String key) {
        return get(key).path("status").asText();
    }

    JsonNode cancel(String key) {
        return call("jobs.cancel", "'id':'$:" + key + "'");
    }

    /** Returns the next message, or a missing node. */
    JsonNode receive() {
        return onQueue("queue.receive", ",'type':'json'").at("/messages/0");
    }

    /** Receives a job, and returns its key; empty if no job can be received. */
    String receiveKey() {
        return receive().path("message_key").asText().replace(type + ":", "");
    }

    String receiveReceipt() {
        JsonNode message = receive();
        assertThat(message.has("receipt")).as("a job was received").isTrue();
        return message.path("receipt").asText();
    }

    JsonNode report(String receipt, String fields) {
        return call("jobs.report", "'type':'$','receipt':'" + receipt + "'" + fields);
    }

    JsonNode complete(String receipt, Object result) {
        return report(receipt, ",'complete':true,'result':" + result);
    }

    @Override
    public void close() {
        socket.close();
    }
}
