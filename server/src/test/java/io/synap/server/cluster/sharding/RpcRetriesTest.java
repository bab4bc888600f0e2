package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import io.synap.server.core.topology.RequestEffects;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which failures of an RPC are retried, and what the caller learns about its outcome. */
final class RpcRetriesTest {
    private static final int GROUP = 2;

    /** The attempts end as listed, and then the deadline expires. "@3" sends an attempt to another group. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        NONE            | IDEMPOTENT   | lost                        | NO_LEADER         | false
        NONE            | IDEMPOTENT   | MOVED                       | SHARD_MOVING      | false
        NONE            | IDEMPOTENT   | READ_ONLY                   | NO_LEADER         | false
        WRITE           | DEDUPLICATED | unsent                      | NO_LEADER         | false
        WRITE           | DEDUPLICATED | STARTING OUT_OF_MEMORY      | OUT_OF_MEMORY     | false
        WRITE           | DEDUPLICATED | lost ok                     | ok                | true
        WRITE           | DEDUPLICATED | lost                        | LEADER_LOST       | true
        WRITE           | IDEMPOTENT   | lost OVERLOADED ok          | LEADER_LOST       | true
        WRITE           | DEDUPLICATED | lost WRONG_TYPE             | WRONG_TYPE        | true
        WRITE           | DEDUPLICATED | lost refused                | NOT_SUPPORTED     | true
        WRITE           | DEDUPLICATED | LEADER_LOST ok              | LEADER_LOST       | true
        WRITE           | DEDUPLICATED | lost FEATURE_NOT_READY      | FEATURE_NOT_READY | false
        WRITE           | DEDUPLICATED | lost@3 FEATURE_NOT_READY    | LEADER_LOST       | true
        WRITE           | AT_MOST_ONCE | unsent ok                   | ok                | true
        WRITE           | AT_MOST_ONCE | lost ok                     | LEADER_LOST       | true
        VALIDATED_WRITE | IDEMPOTENT   | CLUSTER_REFUSED             | CLUSTER_REFUSED   | false
        VALIDATED_WRITE | IDEMPOTENT   | lost CLUSTER_REFUSED        | LEADER_LOST       | true
        VALIDATED_WRITE | IDEMPOTENT   | lost FEATURE_NOT_READY      | LEADER_LOST       | true
        RESUMABLE_WRITE | DEDUPLICATED | OVERLOADED ok               | OVERLOADED        | false
        RESUMABLE_WRITE | DEDUPLICATED | LEADER_LOST OVERLOADED ok   | ok                | true
        RESUMABLE_WRITE | DEDUPLICATED | SHUTTING_DOWN ok            | ok                | true
        RESUMABLE_WRITE | DEDUPLICATED | lost TOPIC_EXISTS           | TOPIC_EXISTS      | true
        RESUMABLE_WRITE | DEDUPLICATED | lost refused                | LEADER_LOST       | true
        """)
    void declarationAndFailuresDecideTheOutcome(
            Effect effect, Idempotence idempotence, String attempts, String expected, boolean countsAsChange)
            throws InterruptedException {
        var rpc = ShardGroupRpc.of("test", effect, idempotence, RpcCodec.NO_BODY, RpcCodec.NO_BODY);
        RequestEffects request = new RequestEffects();

        assertThat(call(rpc, attempts, request)).isEqualTo(expected);
        assertThat(request.mayHaveChanged()).isEqualTo(countsAsChange);
    }

    private static String call(ShardGroupRpc<?, ?> rpc, String attempts, RequestEffects request)
            throws InterruptedException {
        AtomicLong nanos = new AtomicLong();
        try (ClusterScheduler scheduler =
                new ClusterScheduler(nanos::get, Thread.ofVirtual().factory())) {
            RpcRetries retries = new RpcRetries(rpc, scheduler, scheduler.deadline(Duration.ofNanos(1)), request);
            for (String attempt : attempts.split(" ", -1)) {
                String[] parts = attempt.split("@", -1);
                int group = parts.length > 1 ? Integer.parseInt(parts[1]) : GROUP;
                if (retries.attempt(group, () -> send(rpc, parts[0])) != null) {
                    return "ok";
                }
            }
            nanos.set(2);
            retries.awaitRetry();
            return "retried after the deadline";
        } catch (SynapException e) {
            return e.code().name();
        }
    }

    /** Behaves as {@link ShardLeaderClient#call}. */
    private static NoBody send(ShardGroupRpc<?, ?> rpc, String result) throws IOException {
        if (rpc.writes() && result.matches("ok|lost|LEADER_LOST")) {
            RequestEffects.ofThread().markChanged();
        }
        return switch (result) {
            case "ok" -> NoBody.INSTANCE;
            case "lost", "unsent" -> throw new IOException(result);
            case "refused" -> throw new RpcRefusedException(result);
            default -> throw new SynapException(ErrorCode.valueOf(result));
        };
    }
}
