package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.session.IdempotencySessionStore;
import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.IdempotentRequestId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the queries, the no-op records, the size limit and the snapshots of a shard's sessions. */
final class IdempotencySessionStoreTest {
    private static final IdempotencySessionId ALICE = new IdempotencySessionId(1, 2);
    private static final Operation INCREMENT = new KvOperation.Increment(Bytes.utf8("k"), 1);
    private static final String LONGEST_VALUE = "v".repeat(IdempotencyLimits.VALUE_BYTES_MAX);
    private static final Operation GET_SET = set(EngineFixture.ALWAYS);

    /** The size of a cached result without data, such as that of an increment. */
    private static final int RESULT_BYTES = 32;

    /** More results of {@link #GET_SET} than fit into a session. */
    private static final int PARTS = 1_100;

    private final EngineFixture store = new EngineFixture();
    private final Shard shard = store.shardOf("k");
    private final IdempotencySessionStore sessions = shard.sessions();

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void queriesDescribeTheRequestsOfASession() {
        assertThat(hasSession()).isFalse();
        assertThat(sessions.hasResult(ALICE, 5)).isFalse();
        assertThat(sessions.highestRequestNumber(ALICE)).isZero();
        assertThat(sessions.hasExecutedAfter(ALICE, 4)).isFalse();

        store.apply(shard, request(5, 0, INCREMENT));

        assertThat(hasSession()).isTrue();
        assertThat(sessions.hasResult(ALICE, 5)).isTrue();
        assertThat(sessions.hasResult(ALICE, 4)).isFalse();
        assertThat(sessions.highestRequestNumber(ALICE)).isEqualTo(5);
        assertThat(sessions.hasExecutedAfter(ALICE, 4)).isTrue();
        assertThat(sessions.hasExecutedAfter(ALICE, 5)).isFalse();
    }

    @Test
    void resultIsRemovedWhenTheClientHasReceivedIt() {
        store.apply(shard, request(1, 0, INCREMENT));
        store.apply(shard, new IdempotentOperation(INCREMENT, new IdempotentRequestId(ALICE, 2, 2, 0)));

        assertThat(sessions.hasResult(ALICE, 1)).isFalse();
    }

    @Test
    void rememberedNoOpIsNotExecutedByItsRetry() {
        store.set("k", "there");
        Operation ifAbsent = request(1, 0, set(new Condition.IfAbsent()));
        assertThat(executeAndRememberNoOp(ifAbsent)).isTrue();
        store.delete("k");

        assertThat(store.apply(shard, ifAbsent).done()).isFalse();
        assertThat(store.reported).isEqualTo("there");
        assertThat(store.get("k")).isNull();
        assertThat(hasNoOpResult(ifAbsent)).isTrue();
        assertThat(hasNoOpResult(request(1, 0, INCREMENT))).isTrue();
        assertThat(hasNoOpResult(request(2, 0, INCREMENT))).isFalse();
    }

    @Test
    void neitherAChangeNorItsRetryIsRememberedAsANoOp() {
        Operation increment = request(1, 0, INCREMENT);

        assertThat(executeAndRememberNoOp(increment)).isFalse();
        assertThat(executeAndRememberNoOp(increment)).isFalse();
        assertThat(hasNoOpResult(increment)).isFalse();
    }

    @Test
    void rememberedRefusalAnswersARetryWithoutTheDataOfAnEarlierRequest() {
        store.set("k", "old");
        store.apply(shard, request(1, 0, GET_SET));
        OperationOutcome refusal = new OperationOutcome();
        refusal.markRejected(ErrorCode.NO_PERMISSION, 0);
        var _ = EngineFixture.withEncoded(
                request(2, 0, INCREMENT), address -> remember(sessions.encodeRefusalRecord(address, refusal)));

        assertThat(store.apply(shard, request(2, 0, GET_SET)).rejection()).isEqualTo(ErrorCode.NO_PERMISSION);
        assertThat(store.reported).isNull();
    }

    @Test
    void requestThatFillsItsSessionKeepsItsFirstResultsAndIsNeverExecutedTwice() {
        fillSession();

        assertThat(store.apply(shard, request(5, 0, GET_SET)).deduplicated()).isTrue();
        assertThat(store.reported).isEqualTo(LONGEST_VALUE);
        assertThat(store.apply(shard, request(5, PARTS - 1, GET_SET)).rejection())
                .isEqualTo(ErrorCode.RESULT_FORGOTTEN);
        assertThat(status(request(5, PARTS, GET_SET))).isEqualTo(RequestStatus.NEW);
        assertThat(status(request(3, 0, GET_SET))).isEqualTo(RequestStatus.OUT_OF_WINDOW);
    }

    @Test
    void earlierResultIsEvictedOnlyWhenTheSessionWouldExceedItsLimit() {
        int resultsMax = IdempotencyLimits.SESSION_BYTES_MAX / RESULT_BYTES;
        store.apply(shard, request(2, 0, INCREMENT));
        for (int part = 1; part < resultsMax; part++) {
            store.apply(shard, request(5, part, INCREMENT));
        }
        assertThat(sessions.hasResult(ALICE, 2)).isTrue();
        assertThat(status(request(3, 0, INCREMENT))).isEqualTo(RequestStatus.NEW);

        store.apply(shard, request(5, resultsMax, INCREMENT));

        assertThat(sessions.hasResult(ALICE, 2)).isFalse();
    }

    @Test
    void digestOfARangeCoversOnlyItsSessions() {
        ShardDigestRange own = new ShardDigestRange(/* seed= */ 0, /* bits= */ 1, /* round= */ 0);
        ShardDigestRange other = new ShardDigestRange(/* seed= */ 0, /* bits= */ 1, /* round= */ 1);
        store.apply(shard, request(1, 0, INCREMENT));
        long ownBefore = sessions.digest(own);
        long otherBefore = sessions.digest(other);

        store.apply(shard, request(2, 0, INCREMENT));

        assertThat(sessions.digest(own)).isNotEqualTo(ownBefore);
        assertThat(sessions.digest(other)).isEqualTo(otherBefore);
    }

    @Test
    void sessionThatExpiresDuringASnapshotIsInThatSnapshotButNotInTheNext() throws IOException {
        fillSession();
        long digest = shard.digest();
        try (ShardImage image = store.engine.openImage(shard.index())) {
            expireSessions();
            assertThat(digestAfterRestore(image, read(image))).isEqualTo(digest);
        }
        try (ShardImage image = store.engine.openImage(shard.index())) {
            assertThat(digestAfterRestore(image, read(image))).isEqualTo(shard.digest());
        }
    }

    @Test
    void expiredSessionsReleaseTheirMemory() {
        fillSession();
        expireSessions();
        long reservedBytes = store.engine.reservedBytes();

        for (long filled = 0; filled < 2 * reservedBytes; filled += IdempotencyLimits.SESSION_BYTES_MAX) {
            fillSession();
            expireSessions();
        }

        assertThat(store.engine.reservedBytes()).isLessThanOrEqualTo(reservedBytes);
    }

    @Test
    void damagedSnapshotOfASessionIsRefused() throws IOException {
        store.apply(shard, request(1, 0, INCREMENT));
        store.delete("k");
        try (ShardImage image = store.engine.openImage(shard.index())) {
            byte[] item = read(image);
            byte[] twice =
                    ByteBuffer.allocate(2 * item.length).put(item).put(item).array();
            assertThatIllegalStateException()
                    .isThrownBy(() -> digestAfterRestore(image, twice))
                    .withMessageContaining("occurs twice");

            ByteBuffer.wrap(item).order(ByteOrder.LITTLE_ENDIAN).putInt(item.length - RESULT_BYTES, 20_000);
            assertThatIllegalStateException()
                    .isThrownBy(() -> digestAfterRestore(image, item))
                    .withMessageContaining("a result of 20000 bytes");
        }
        assertThatIllegalStateException()
                .isThrownBy(() -> EngineFixture.withEncoded(INCREMENT, address -> {
                    sessions.restore(address, 0);
                    return true;
                }))
                .withMessageContaining("a session id in a shard image has 1 bytes");
    }

    @Test
    void resetForgetsAllSessions() {
        store.apply(shard, request(1, 0, INCREMENT));

        sessions.reset();

        assertThat(hasSession()).isFalse();
        assertThat(sessions.count()).isZero();
        assertThat(sessions.usedBytes()).isZero();
    }

    private static Operation set(Condition condition) {
        return new KvOperation.Set(
                Bytes.utf8("k"), Bytes.utf8(LONGEST_VALUE), EngineFixture.NO_EXPIRY, condition, true);
    }

    private static Operation request(long number, int part, Operation operation) {
        return new IdempotentOperation(operation, new IdempotentRequestId(ALICE, number, 1, part));
    }

    private boolean hasSession() {
        return EngineFixture.withEncoded(request(1, 0, INCREMENT), sessions::hasSessionOf);
    }

    private boolean hasNoOpResult(Operation request) {
        return EngineFixture.withEncoded(request, sessions::hasNoOpResult);
    }

    private RequestStatus status(Operation request) {
        return EngineFixture.withEncoded(request, sessions::lookUpRequestStatus);
    }

    /** Returns whether there was a no-op to remember. */
    private boolean executeAndRememberNoOp(Operation request) {
        return EngineFixture.withEncoded(request, address -> {
            long record = sessions.encodeNoOpRecord(address, store.applyEncoded(shard, address));
            if (record != 0) {
                assertThat(remember(record)).isTrue();
            }
            return record != 0;
        });
    }

    private boolean remember(long record) {
        OperationOutcome outcome = new OperationOutcome();
        shard.lock();
        try {
            shard.apply(record, store.now, outcome, OperationResultSink.NONE);
        } finally {
            shard.unlock();
        }
        return outcome.applied();
    }

    private void fillSession() {
        store.set("k", LONGEST_VALUE);
        for (int part = 0; part < PARTS; part++) {
            store.apply(shard, request(5, part, GET_SET));
        }
    }

    private void expireSessions() {
        store.now += IdempotencyLimits.IDLE_MILLIS;
        assertThat(store.advance(shard, 1).number()).isEqualTo(1);
    }

    private static byte[] read(ShardImage image) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        while (image.next((address, length) -> KeyDeterminismTest.append(bytes, address, length))) {
            // The sink collects the items.
        }
        return bytes.toByteArray();
    }

    private long digestAfterRestore(ShardImage image, byte[] items) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(items);
        try (EngineFixture copy = new EngineFixture()) {
            KeyDeterminismTest.restore(copy.engine, shard.index(), bytes, image);
            return copy.engine.shard(shard.index()).digest();
        }
    }
}
