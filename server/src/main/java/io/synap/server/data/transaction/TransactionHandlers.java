package io.synap.server.data.transaction;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.HandlerSuspendedException;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.node.IdempotentRequestExecutor;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.transaction.Condition.KeyVersion;
import io.synap.server.data.transaction.OpenTransactionRegistry.Owner;
import io.synap.server.data.transaction.OpenTransactionRegistry.Step;
import io.synap.server.data.transaction.TransactionRunner.OnError;
import io.synap.server.data.transaction.TransactionRunner.Transaction;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles the commands {@code transaction.*}. Confined to one event loop.
 *
 * <p>A client sends all steps in one {@code transaction.run}, which is all or nothing. Or it queues commands under a
 * {@code client_id} in the {@link OpenTransactionRegistry} until {@code transaction.exec}, which behaves as Redis' EXEC.
 */
public final class TransactionHandlers {
    private static final String CLIENT_ID = CommonCommandFields.CLIENT_ID.name();
    private static final int CLIENT_ID_CHARS_MAX = 256;

    /** No key has this version, so a transaction that watches it never commits. */
    private static final long UNKNOWN_VERSION = -1;

    private final CommandExecutor executor;
    private final ShardAccessor accessor;
    private final CommandLimits limits;
    private final OpenTransactionRegistry openTransactions;
    private final ConditionParser conditionParser;
    private final ConditionChecker conditionChecker;
    private final TransactionPlanner planner;
    private final TransactionRunner runner;
    private final NativeByteString scratch = new NativeByteString();

    public TransactionHandlers(
            CommandExecutor executor,
            CommandLimits limits,
            RedisStepResolver redisSteps,
            OpenTransactionRegistry openTransactions) {
        this.executor = executor;
        this.accessor = executor.access();
        this.limits = limits;
        this.openTransactions = openTransactions;
        this.conditionParser = new ConditionParser(limits.batchMax());
        this.conditionChecker = new ConditionChecker(accessor);
        this.planner = new TransactionPlanner(executor, redisSteps, conditionParser);
        this.runner = new TransactionRunner(executor, conditionChecker);
    }

    public void register() {
        executor.registry()
                .add(TransactionDescriptors.TRANSACTION_RUN, this::handleRun)
                .add(TransactionDescriptors.TRANSACTION_EXEC, this::handleExec)
                .add(TransactionDescriptors.TRANSACTION_WATCH, this::watch)
                .add(TransactionDescriptors.TRANSACTION_MULTI, call -> {
                    openTransactions.begin(owner(call), accessor.now());
                    beginSuccessResponse(call, "Transaction started").endObject();
                })
                .add(TransactionDescriptors.TRANSACTION_DISCARD, call -> {
                    openTransactions.discard(owner(call), accessor.now());
                    beginSuccessResponse(call, "Transaction discarded").endObject();
                })
                .add(TransactionDescriptors.TRANSACTION_UNWATCH, call -> {
                    openTransactions.unwatch(owner(call), accessor.now());
                    beginSuccessResponse(call, "Keys unwatched").endObject();
                });
        executor.setTransactionInterceptor(this::tryQueue);
    }

    private static Owner owner(CommandCall call) {
        String client = call.payload().textOrNull(CLIENT_ID);
        if (client != null && client.length() > CLIENT_ID_CHARS_MAX) {
            throw JsonObjectReader.invalid("'" + CLIENT_ID + "' has at most " + CLIENT_ID_CHARS_MAX + " characters");
        }
        return new Owner(call.identity(), client == null ? "" : client);
    }

    private static ResultEncoder beginSuccessResponse(CommandCall call, String message) {
        return call.out()
                .beginObject()
                .name("success")
                .flag(true)
                .name("message")
                .text(message);
    }

    /**
     * Queues a write that has a {@code client_id}; false if the command is executed as usual. Such a write never runs
     * alone: if its transaction is unknown, a restart or a failover may have lost the earlier writes.
     */
    private boolean tryQueue(CommandSpec spec, CommandCall call) {
        if (!spec.writes() || !call.payload().has(CLIENT_ID) || spec.equals(TransactionDescriptors.TRANSACTION_EXEC)) {
            return false;
        }
        Owner owner = owner(call);
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        call.payload().names().forEach(name -> payload.set(name, call.payload().requireNode(name)));
        Step step = new Step(spec.name(), payload);
        try {
            if (executor.currentReply().session() != null) {
                throw new SynapException(ErrorCode.NOT_SUPPORTED, "a queued command cannot have a number");
            }
            var _ = planner.planCommand(step, /* isFirstAccessCheck= */ false);
        } catch (SynapException e) {
            openTransactions.abortIfOpen(owner, spec.name() + " was refused");
            throw e;
        }
        openTransactions.queueCommand(owner, step, limits.batchMax(), accessor.now());
        call.out()
                .beginObject()
                .name("success")
                .flag(true)
                .name("queued")
                .flag(true)
                .endObject();
        return true;
    }

    private void watch(CommandCall call) {
        List<String> keys = call.payload().texts(TransactionDescriptors.KEYS, limits.batchMax());
        List<KeyVersion> watched = new ArrayList<>();
        ResultEncoder out =
                beginSuccessResponse(call, "Keys watched").name("versions").beginObject();
        for (String key : keys.stream().distinct().toList()) {
            call.accessFilter().require(scratch.set(key));
            Bytes name = Bytes.of(scratch);
            try {
                watched.add(new KeyVersion(name, conditionChecker.versionOf(name)));
            } catch (ShardNotServedException e) {
                // The request is forwarded, and the other group keeps the version. An exec here must not ignore it.
                if (call.payload().has(CLIENT_ID)) {
                    List<KeyVersion> unverifiable = List.of(new KeyVersion(name, UNKNOWN_VERSION));
                    openTransactions.watch(owner(call), unverifiable, limits.batchMax(), accessor.now());
                }
                throw e;
            }
            out.name(key).number(watched.getLast().version());
        }
        out.endObject().endObject();
        if (call.payload().has(CLIENT_ID)) {
            openTransactions.watch(owner(call), watched, limits.batchMax(), accessor.now());
        }
    }

    private void handleRun(CommandCall call) {
        JsonObjectReader payload = call.payload();
        List<Step> steps = new ArrayList<>();
        for (JsonNode element : payload.array(TransactionDescriptors.COMMANDS, limits.batchMax())) {
            steps.add(new Step(JsonObjectReader.of(element).text("command"), element.path("payload")));
        }
        List<Condition> watches =
                conditionParser.parseWatches(payload, call.identity().permissions());
        requireLogSpace(steps);
        runner.run(
                call,
                new Transaction(
                        planner.plan(steps, /* isFirstAccessCheck= */ true),
                        watches,
                        OnError.ROLL_BACK,
                        payload.flag(TransactionDescriptors.PROTOBUF_RESULTS)));
    }

    private void handleExec(CommandCall call) {
        Owner owner = owner(call);
        OpenTransactionRegistry.OpenTransaction transaction =
                openTransactions.removeForExecution(owner, accessor.now());
        try {
            requireLogSpace(transaction.steps);
            runner.run(
                    call,
                    new Transaction(
                            planner.plan(transaction.steps, /* isFirstAccessCheck= */ false),
                            List.copyOf(transaction.watched),
                            OnError.CONTINUE,
                            /* hasProtobufResults= */ false));
        } catch (WalFullException | ShardBusyException | HandlerSuspendedException e) {
            openTransactions.restore(owner, transaction);
            throw e;
        } catch (ShardNotServedException e) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "another group of the cluster serves the keys; use transaction.run");
        }
    }

    private void requireLogSpace(List<Step> steps) {
        long bytes = steps.stream()
                .mapToLong(step -> OpenTransactionRegistry.estimateHeapBytes(step.payload()))
                .sum();
        if (!accessor.hasLogSpace(bytes + IdempotentRequestExecutor.LOG_BYTES)) {
            throw new WalFullException();
        }
    }
}
