package io.synap.server.transport.resp.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.testkit.TestCluster;
import io.synap.server.transport.resp.TestRespArguments;
import java.time.Clock;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A migration freezes the shard of a command after the command has started. */
final class ShardRedirectCheckTest {
    private static final int FROZEN_SHARD = TestCluster.shardOf("a");

    private final StorageEngine engine = new StorageEngine(new EngineOptions(1, LruLfuMode.NONE, 1024));
    private final DataNode node = new DataNode(
            engine,
            null,
            new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            Clock.systemUTC(),
            new SplittableRandom(1));
    private final ShardAccessor access = node.newAccessor();

    @AfterEach
    void closeEngine() {
        engine.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"MGET {a}1 {a}2", "EXISTS {a}1 {a}2", "SINTER {a}1 {a}2", "GET a", "SET a 1"})
    void readOrSingleKeyWriteIsRetried(String request) {
        assertThatCode(() -> freezeDuring(request, /* isSliced= */ false)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(strings = {"DEL {a}1 {a}2", "MSET {a}1 x {a}2 y", "EVAL_RO script 2 {a}1 {a}2"})
    void multiKeyWriteOrScriptIsRefused(String request) {
        assertRefused(request, /* isSliced= */ false, ErrorCode.SHARD_MOVING);
    }

    @Test
    void slicedReadIsRefused() {
        assertRefused("MGET {a}1 {a}2", /* isSliced= */ true, ErrorCode.SHARD_MOVING);
    }

    @Test
    void readThatHasUsedARemainingShardSpansTwoGroups() {
        access.requireShardsServed(1L << TestCluster.shardOf("b"));
        assertRefused("MGET b a", /* isSliced= */ false, ErrorCode.CROSS_SLOT);
    }

    private void assertRefused(String request, boolean isSliced, ErrorCode code) {
        assertThatThrownBy(() -> freezeDuring(request, isSliced))
                .isInstanceOfSatisfying(
                        SynapException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    private void freezeDuring(String request, boolean isSliced) {
        RespArguments arguments = TestRespArguments.of(request);
        CommandSpec command = Objects.requireNonNull(CommandCatalogue.ofRedis(arguments.latin1(0)));
        ShardRedirectCheck check = new ShardRedirectCheck(node, access);
        assertThat(check.mustWait(command.keys(), arguments)).isFalse();
        access.requireShardsServed(1L << FROZEN_SHARD);
        check.ensureRetryable(command, arguments, isSliced, ShardNotServedException.moving(FROZEN_SHARD));
    }
}
