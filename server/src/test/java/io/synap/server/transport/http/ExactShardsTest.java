package io.synap.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.transport.http.CommandSamples.Call;
import io.synap.server.transport.resp.RespCommandSamples;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An exact mask of {@link CommandShards} contains every shard that the handler locks. Each request runs while all other
 * shards are held as by a long script, so that a handler which locks one of them is refused.
 */
@Tag("ci")
final class ExactShardsTest {
    private static final String BUSY = "OVERLOADED";

    private final HttpServerFixture server = new HttpServerFixture();
    private final ShardAccessor holder = server.node().newAccessor();

    /** The requests that have locked a shard outside their exact mask, each with its response. */
    private final List<String> violations = new ArrayList<>();

    /** The commands that have succeeded with an exact mask. */
    private final Set<String> verified = new TreeSet<>();

    @BeforeEach
    void refuseInsteadOfWaiting() {
        server.node().longScriptLocks().setBusyTimeoutMillis(0);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void handlerThatLocksAHeldShardIsRefused() {
        Call rename = Call.of("key.rename {'source':'a','destination':'b'}");

        assertThat(sendWithOnly(CommandShards.maskOf("a".getBytes(UTF_8)), rename)
                        .path("code")
                        .asText())
                .isEqualTo(BUSY);
    }

    @Test
    void namedCommandLocksOnlyItsMask() {
        CommandSamples.lines().forEach(line -> check(Call.of(line)));

        assertThat(violations).isEmpty();
        assertThat(verified).hasSizeGreaterThan(180).contains("kv.mset", "queue.redrive", "transaction.run");
    }

    @Test
    void stepOfATransactionLocksOnlyItsMask() {
        for (String line : CommandSamples.lines()) {
            Call call = Call.of(line);
            ObjectNode transaction = JsonNodeFactory.instance.objectNode();
            transaction.putArray("commands").add(envelope(call));
            // The later samples need the effect of a command that cannot be a step.
            if (check(new Call("transaction.run", transaction))
                    .path("code")
                    .asText()
                    .equals("NOT_SUPPORTED")) {
                var _ = send(call);
            }
        }

        assertThat(violations).isEmpty();
        assertThat(verified).containsExactly("transaction.run");
    }

    @Test
    void redisCommandLocksOnlyItsMask() throws IOException {
        for (List<String> sample : RespCommandSamples.all()) {
            RespCommandSamples.DATA.lines().forEach(line -> send(redisCall(List.of(line.split(" ", -1)))));
            var _ = check(redisCall(sample));
        }

        assertThat(violations).isEmpty();
        assertThat(verified).containsExactly("redis.call");
    }

    @Test
    void jobCommandLocksOnlyTheShardOfItsQueue() {
        for (String type : List.of("mail", "{shop}mail")) {
            verified.clear();
            """
            jobs.create_type {'type':'$T','handler':'worker'}
            jobs.run {'type':'$T','key':'k'}
            jobs.scan_runs {'type':'$T'}
            jobs.get_run {'id':'$T:k'}
            queue.receive {'queue':'$Q','consumer':'c'}
            jobs.report {'type':'$T','receipt':'1-1','progress':50}
            jobs.cancel {'id':'$T:k'}
            """.replace("$T", type)
                    .replace("$Q", JobStorageNames.queueOf(type))
                    .lines()
                    .forEach(line -> check(Call.of(line)));

            assertThat(violations).isEmpty();
            assertThat(verified).contains("jobs.run", "jobs.scan_runs", "jobs.get_run", "jobs.report", "jobs.cancel");
        }
    }

    private JsonNode check(Call call) {
        CommandSpec command = CommandCatalogue.find(call.command());
        CommandShards shards = command == null
                ? CommandShards.UNKNOWN
                : CommandShards.of(command, JsonObjectReader.of(call.payload()));
        if (!shards.isExact()) {
            return send(call);
        }
        JsonNode response = sendWithOnly(shards.mask(), call);
        if (response.path("code").asText().equals(BUSY)) {
            violations.add(call + ": " + response);
        } else if (response.path("success").asBoolean()) {
            verified.add(call.command());
        }
        return response;
    }

    private JsonNode sendWithOnly(long freeShards, Call call) {
        holder.begin(~freeShards);
        ShardTransaction paused = holder.pause();
        try {
            return send(call);
        } finally {
            holder.resume(paused);
            holder.commit();
        }
    }

    private JsonNode send(Call call) {
        String body = envelope(call).toString();
        return BoundedJsonParser.read(server.send("POST /api/v1/command", body, "content-type", "application/json")
                .body());
    }

    private static ObjectNode envelope(Call call) {
        ObjectNode envelope = JsonNodeFactory.instance.objectNode().put("command", call.command());
        return envelope.set("payload", call.payload());
    }

    private static Call redisCall(List<String> words) {
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        words.forEach(payload.putArray("args")::add);
        return new Call("redis.call", payload);
    }
}
