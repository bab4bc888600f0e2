package io.synap.server.data.transaction;

import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.NotFoundMessages;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.IdempotentRequestExecutor;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.TransactionAdmission;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.ProtoResultEncoder;
import io.synap.server.core.value.ResultEncoder;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes a planned transaction. Confined to one event loop.
 *
 * <ol>
 *   <li>One shard transaction locks the shards. If a watch does not hold, the transaction aborts.
 *   <li>Admission control checks the transaction as a whole, and the undo journal is opened.
 *   <li>The steps run in order. A command runs its usual handler, with a {@link TransactionStepCall} that never waits.
 *   <li>A failed condition or an error rolls back, so that nothing is changed, logged or published.
 * </ol>
 *
 * <p>An idempotency session stores the outcome, also an abort or an error, so that no delayed attempt commits after the
 * client was told otherwise. Only an error that is safe to retry is not stored.
 */
final class TransactionRunner {
    /** Limits the results, because they are written while the shards are locked. */
    private static final int RESULTS_BYTES_MAX = 8 << 20;

    /** The effect of a step's error. */
    enum OnError {
        ROLL_BACK,
        /** As in Redis' EXEC, it becomes the step's result, unless it comes from a limit that only Synap has. */
        CONTINUE
    }

    /** @param hasProtobufResults whether the result of each command is its protobuf encoding, as base64 */
    record Transaction(List<PlannedStep> steps, List<Condition> watches, OnError onError, boolean hasProtobufResults) {
        private Stream<PlannedStep.Command> commands() {
            return steps.stream().filter(PlannedStep.Command.class::isInstance).map(PlannedStep.Command.class::cast);
        }
    }

    private final CommandExecutor executor;
    private final ShardAccessor accessor;
    private final ConditionChecker conditions;
    private final IdempotentRequestExecutor requests;

    TransactionRunner(CommandExecutor executor, ConditionChecker conditions) {
        this.executor = executor;
        this.accessor = executor.access();
        this.conditions = conditions;
        this.requests = new IdempotentRequestExecutor(accessor);
    }

    /** Executes the transaction at most once within its session, and responds. */
    void run(CommandCall call, Transaction transaction) {
        IdempotencySequencer session = executor.currentReply().session();
        long shards = 0;
        for (Condition watch : transaction.watches()) {
            shards |= watch.shards();
        }
        for (PlannedStep step : transaction.steps()) {
            shards |= step.shards();
        }
        long topicShard = shards == 0 && session != null ? sessionShardOfTopics(transaction) : 0;
        try {
            executeAndRespond(call, transaction, session, shards | topicShard);
        } catch (ShardNotServedException e) {
            SynapException refusal = accessor.forwardingRefusal(e.shard());
            if (topicShard != 0 && refusal != null && refusal.code() == ErrorCode.CROSS_SLOT) {
                throw new SynapException(
                        ErrorCode.CROSS_SLOT,
                        "a partition is in another shard group; in a session, a transaction that names only topics"
                                + " needs 'partition_id' in its first step, and all its partitions in one group");
            }
            throw e;
        }
    }

    private void executeAndRespond(
            CommandCall call, Transaction transaction, @Nullable IdempotencySequencer session, long shards) {
        boolean usesUnnamedKeys = transaction.commands().anyMatch(PlannedStep.Command::usesUnnamedKeys);
        boolean mayExpand = usesUnnamedKeys
                || transaction.commands().anyMatch(step -> !step.commandShards().isExact());
        byte[] reply = requests.executeOnce(session, "transaction", shards, mayExpand, () -> {
            if (usesUnnamedKeys) {
                // A script cannot wait for a shard inside a transaction. The locks outlast this nested commit.
                accessor.begin(accessor.groups().servedShards());
                accessor.commit();
            }
            return execute(call, transaction);
        });
        StepErrors.throwIfStoredError(reply);
        call.out().verbatim(reply);
    }

    /**
     * Returns the shard that stores the reply of a transaction that names only topics; 0 if it names none. All attempts
     * must choose the same one, so it cannot depend on a partition count.
     */
    private static long sessionShardOfTopics(Transaction transaction) {
        return transaction
                .commands()
                .filter(step -> step.effective().family() == CommandFamily.TOPIC
                        && !step.names().isEmpty())
                .mapToLong(step -> {
                    byte[] topic = step.names().getFirst();
                    long partition = step.payload().integer(TransactionDescriptors.PARTITION_ID, -1);
                    boolean isExplicit = partition >= 0 && partition < TopicPartitioner.PARTITIONS_MAX;
                    return CommandShards.maskOf(isExplicit ? TopicPartitioner.roomOf(topic, (int) partition) : topic);
                })
                .findFirst()
                .orElse(0);
    }

    /** Returns the reply, or an error in the form that a session stores. */
    private byte[] execute(CommandCall call, Transaction transaction) {
        JsonValueMatcher jsonMatcher = new JsonValueMatcher();
        for (Condition watch : transaction.watches()) {
            FailedCondition failed = conditions.check(watch, call.identity().permissions(), jsonMatcher);
            if (failed != null) {
                return failed.toReply();
            }
        }
        admit(transaction);
        accessor.openJournal();
        try {
            return executeSteps(call, transaction, jsonMatcher);
        } catch (SynapException e) {
            // A step can have failed only because an earlier one has missed its events.
            accessor.transaction().throwIfEventsMissing();
            if (StepErrors.redirectsRequest(e) || e.code().retryIsSafe()) {
                throw e;
            }
            accessor.rollBack();
            return StepErrors.toStoredReply(e);
        }
    }

    private byte[] executeSteps(CommandCall call, Transaction transaction, JsonValueMatcher jsonMatcher) {
        JsonResultEncoder out = new JsonResultEncoder(256);
        out.beginObject().name("success").flag(true).name("results").beginArray();
        for (int index = 0; index < transaction.steps().size(); index++) {
            FailedCondition failed = executeStep(call, transaction, index, jsonMatcher, out);
            if (failed != null) {
                accessor.transaction().throwIfEventsMissing();
                accessor.rollBack();
                return failed.with("step", index).toReply();
            }
        }
        accessor.transaction().throwIfEventsMissing();
        return out.endArray().endObject().toArray();
    }

    private void admit(Transaction transaction) {
        TransactionAdmission admission = new TransactionAdmission();
        transaction
                .commands()
                .forEach(step -> admission.add(
                        step.effective(), step.bytes(), step.names().size()));
        admission.check(accessor);
        admission.prepare(accessor);
    }

    /** Writes the step's result. Returns null unless the step is a condition that does not hold. */
    private @Nullable FailedCondition executeStep(
            CommandCall call, Transaction transaction, int index, JsonValueMatcher jsonMatcher, JsonResultEncoder out) {
        PlannedStep step = transaction.steps().get(index);
        try {
            switch (step) {
                case PlannedStep.Command command -> executeCommand(call, transaction, command, out);
                case PlannedStep.Requirement(Condition condition) -> {
                    out.beginObject().name("success").flag(true).endObject();
                    return conditions.check(condition, call.identity().permissions(), jsonMatcher);
                }
            }
            return null;
        } catch (SynapException e) {
            throw StepErrors.inStep(index, step.name(), e);
        }
    }

    private void executeCommand(
            CommandCall call, Transaction transaction, PlannedStep.Command step, JsonResultEncoder out) {
        int resultStart = out.size();
        try {
            if (step.command().spec().writes()) {
                accessor.admitTransactionWrite();
            }
            if (transaction.hasProtobufResults()) {
                ProtoResultEncoder result = ProtoResultEncoder.forTranscoding(/* isBinary= */ true);
                runHandler(call, transaction, step, result, RESULTS_BYTES_MAX - resultStart);
                out.base64(Arrays.copyOf(result.array(), result.size()));
            } else {
                runHandler(call, transaction, step, out, RESULTS_BYTES_MAX);
            }
        } catch (HistoryMissException e) {
            out.truncate(resultStart);
            accessor.transaction().collectMiss(e);
        } catch (SynapException e) {
            throwIfRollsBack(transaction, step, e);
            if (e.code() == ErrorCode.NO_PERMISSION) {
                call.identity()
                        .auditRefusal(
                                step.name(), executor.currentReply().authState().host(), e);
            }
            out.truncate(resultStart);
            out.beginObject().name("error").text(String.valueOf(e.getMessage()));
            out.name("code").text(e.code().name()).endObject();
        }
    }

    private void throwIfRollsBack(Transaction transaction, PlannedStep.Command step, SynapException error) {
        if (error.code() == ErrorCode.RESULT_FORGOTTEN) {
            // The write whose result is too large is rolled back, so no result is lost.
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        accessor.transaction().noteError(error, step.effective().isBlockingConsume(), /* isInScript= */ false);
        // The cause is exact, whereas the error of a Redis command was parsed from its reply.
        SynapException cause = accessor.transaction().abortCause();
        if (cause != null || transaction.onError() == OnError.ROLL_BACK || StepErrors.redirectsRequest(error)) {
            throw NotFoundMessages.withName(cause == null ? error : cause, step.payload()::displayText);
        }
    }

    private void runHandler(
            CommandCall call, Transaction transaction, PlannedStep.Command step, ResultEncoder out, int sizeMax) {
        ResourceAccessFilter accessFilter =
                ResourceAccessFilter.of(step.command().spec(), call.identity().permissions());
        TransactionStepCall stepCall = new TransactionStepCall(
                executor, call, transaction.onError(), accessFilter, step.payload(), out, sizeMax);
        executor.auditor().runStep(executor.currentReply(), step.command(), stepCall);
        // Fail if the result that was just written exceeds the limit.
        stepCall.ensureCapacity(0);
    }
}
