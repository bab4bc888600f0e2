package io.synap.server.data.transaction;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.durability.CommitBarrier;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A command within a transaction. It never waits, and writes its result at once. Confined to one event loop.
 *
 * @param sizeMax the size that the results of the whole transaction may have
 */
record TransactionStepCall(
        CommandExecutor executor,
        CommandCall transactionCall,
        TransactionRunner.OnError onError,
        ResourceAccessFilter accessFilter,
        JsonObjectReader payload,
        ResultEncoder out,
        int sizeMax)
        implements CommandCall {
    @Override
    public ClientIdentity identity() {
        return transactionCall.identity();
    }

    @Override
    public long clientId() {
        return transactionCall.clientId();
    }

    @Override
    public @Nullable String traceparent() {
        return transactionCall.traceparent();
    }

    @Override
    public List<String> requestHeaders(String name) {
        return transactionCall.requestHeaders(name);
    }

    @Override
    public OperationRequester requester() {
        return CommandEnvelope.requesterFromArguments(payload, transactionCall.requester());
    }

    @Override
    public void setMetricSubject(NativeByteString name) {}

    @Override
    public void stream(LargeValueBody body) {
        try {
            int length = body.value().length();
            ensureCapacity((long) JsonResultEncoder.ESCAPED_BYTES_MAX * length);
            NativeByteString value = new NativeByteString();
            body.value().copy(0, length, value.reserve(length));
            boolean isOctets = body.form() == LargeValueBody.Form.OCTETS;
            boolean isText = isOctets || Utf8.isValid(value.address(), length);
            body.frame().before(out, isText);
            if (isOctets) {
                out.beginArray().octets(value.address(), length);
                out.endArray();
            } else if (isText) {
                out.text(value.address(), length);
            } else {
                out.bytes(value.address(), length);
            }
            body.frame().after(out, isText);
            // Shrink the buffer, to free the copy of the value.
            var _ = value.reserve(0);
        } finally {
            body.close();
        }
    }

    @Override
    public void defer(SlicedReplyWriter slice) {
        while (!slice.write(out)) {
            ensureCapacity(0);
        }
    }

    /** Throws REPLY_TOO_LARGE if the results so far, plus this many bytes, exceed the limit. */
    void ensureCapacity(long bytes) {
        if (out.size() + bytes > sizeMax) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
    }

    @Override
    public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        var _ = poll.write(out, /* isLastAttempt= */ true);
    }

    @Override
    public boolean isTransactionStep() {
        return true;
    }

    @Override
    public void onItemRefused(int index, SynapException error) {
        if (onError == TransactionRunner.OnError.ROLL_BACK) {
            throw new StepErrors.RefusedItemException(index, error);
        }
    }

    @Override
    public void afterCommit(Consumer<Executor> onCommit, Runnable onRollBack) {
        ShardAccessor accessor = executor.access();
        CommitBarrier barrier = executor.commitBarrier();
        accessor.transaction()
                .afterCommit(position -> onCommit.accept(task -> barrier.await(position, task)), onRollBack);
        accessor.countPublishAsEffect();
    }

    @Override
    public void markMiss() {}

    @Override
    public void respondAbsent(String message) {
        out.nullValue();
    }

    /** A step cannot leave its event loop, whose accessor records its writes. */
    @Override
    public RequestEffects effects() {
        return RequestEffects.NONE;
    }
}
