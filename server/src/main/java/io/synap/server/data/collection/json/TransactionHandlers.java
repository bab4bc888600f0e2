package io.synap.server.data.collection.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.IdempotentRequestExecutor;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.core.node.TransactionAdmission;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.collection.json.OpenTransactionRegistry.Owner;
import io.synap.server.data.collection.json.OpenTransactionRegistry.Step;
import io.synap.server.data.collection.json.OpenTransactionRegistry.Watched;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Handles the commands {@code transaction.*}, the counterpart of MULTI, EXEC and WATCH for named commands. Confined to
 * one event loop.
 *
 * <p>A client sends all commands in one {@code transaction.run}, or queues them under a {@code client_id} in the
 * {@link OpenTransactionRegistry} until {@code transaction.exec}. Both take this path:
 *
 * <ol>
 *   <li>Planning resolves each command, checks its permissions and finds its shards.
 *   <li>One shard transaction locks the shards. If a watched key, room or receipt has changed, the transaction aborts.
 *   <li>Admission control checks the transaction as a whole.
 *   <li>The usual handlers run in order, each with a {@link TransactionStepCall} that never waits.
 * </ol>
 *
 * <p>Nothing is rolled back. As in Redis, a failed command normally leaves an error in the results and does not stop
 * the others. Within an idempotency session, a retried transaction is executed only once.
 */
final class TransactionHandlers {
    private static final String CLIENT_ID = CommonCommandFields.CLIENT_ID.name();
    private static final int CLIENT_ID_CHARS_MAX = 256;

    /** No key has this version, so a transaction that watches it never commits. */
    private static final long UNKNOWN_VERSION = -1;

    /** Limits the results, because they are written while the shards are locked. */
    private static final int RESULTS_BYTES_MAX = 8 << 20;

    private final CommandExecutor executor;
    private final ShardAccessor accessor;
    private final CommandLimits limits;
    private final RespBridgeHandlers bridge;
    private final OpenTransactionRegistry openTransactions;
    private final NativeByteString scratch = new NativeByteString();

    /**
     * A validated command.
     *
     * @param effective the descriptor of the carried Redis command for a pass-through such as {@code redis.call},
     *     otherwise the command's own
     * @param names its keys, queues and rooms (streams)
     * @param shards the shards of those names, as a bit mask
     * @param bytes the approximate size of its arguments
     */
    private record PlannedStep(
            CommandRegistry.Entry command,
            CommandSpec effective,
            JsonObjectReader payload,
            List<byte[]> names,
            long shards,
            long bytes) {}

    TransactionHandlers(
            CommandExecutor executor,
            CommandLimits limits,
            RespBridgeHandlers bridge,
            OpenTransactionRegistry openTransactions) {
        this.executor = executor;
        this.accessor = executor.access();
        this.limits = limits;
        this.bridge = bridge;
        this.openTransactions = openTransactions;
    }

    void register() {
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
            var _ = validateAndPlan(step, /* isFirstAccessCheck= */ false);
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
        List<Watched> watched = new ArrayList<>();
        ResultEncoder out =
                beginSuccessResponse(call, "Keys watched").name("versions").beginObject();
        for (String key : keys.stream().distinct().toList()) {
            call.accessFilter().require(scratch.set(key));
            byte[] name = scratch.toArray();
            try {
                watched.add(new Watched(name, currentKeyVersion(name)));
            } catch (ShardNotServedException e) {
                // The request is forwarded, and the other group keeps the version. An exec here must not ignore it.
                if (call.payload().has(CLIENT_ID)) {
                    List<Watched> unverifiable = List.of(new Watched(name, UNKNOWN_VERSION));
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

    private long currentKeyVersion(byte[] key) {
        try {
            long entry = accessor.openEntryWithoutTouch(scratch.set(key).address(), key.length);
            return entry == 0 ? 0 : KeyValueEntry.version(entry);
        } finally {
            accessor.close();
        }
    }

    private long currentRoomNextOffset(Bytes name) {
        scratch.set(name.toArray());
        try {
            StreamRoom room = accessor.open(scratch.address(), scratch.length())
                    .streams()
                    .find(scratch.address(), scratch.length(), accessor.now());
            return room == null ? 0 : room.nextOffset();
        } finally {
            accessor.close();
        }
    }

    private void handleRun(CommandCall call) {
        JsonObjectReader payload = call.payload();
        List<Step> steps = new ArrayList<>();
        for (JsonNode element : payload.array(TransactionDescriptors.COMMANDS, limits.batchMax())) {
            JsonObjectReader command = JsonObjectReader.of(element);
            steps.add(new Step(command.text("command"), element.path("payload")));
        }
        List<Watched> watched = new ArrayList<>();
        JsonObjectReader versions = payload.object(TransactionDescriptors.WATCH);
        for (String key : versions.names()) {
            if (watched.size() == limits.batchMax()) {
                throw JsonObjectReader.invalid("field 'watch' holds more than " + limits.batchMax() + " elements");
            }
            long version = JsonToRespTranslator.parseInteger("watch", versions.requireNode(key));
            call.identity().permissions().require(PermissionDomain.KV, Permission.READ, scratch.set(key));
            watched.add(new Watched(scratch.toArray(), version));
        }
        JsonObjectReader offsets = payload.object(TransactionDescriptors.WATCH_ROOMS);
        Map<Bytes, Long> watchedRoomOffsets = new HashMap<>();
        for (String room : offsets.names()) {
            if (watchedRoomOffsets.size() == limits.batchMax()) {
                throw JsonObjectReader.invalid(
                        "field 'watch_rooms' holds more than " + limits.batchMax() + " elements");
            }
            long offset = JsonToRespTranslator.parseInteger("watch_rooms", offsets.requireNode(room));
            call.identity().permissions().require(PermissionDomain.STREAM, Permission.WATCH, scratch.set(room));
            watchedRoomOffsets.put(Bytes.of(scratch.toArray()), offset);
        }
        WatchedReceipts receipts = WatchedReceipts.of(call, limits.batchMax(), scratch);
        execute(call, steps, watched, watchedRoomOffsets, receipts, /* isFirstAccessCheck= */ true);
    }

    private void handleExec(CommandCall call) {
        Owner owner = owner(call);
        OpenTransactionRegistry.OpenTransaction transaction =
                openTransactions.removeForExecution(owner, accessor.now());
        try {
            execute(
                    call,
                    transaction.steps,
                    transaction.watched,
                    Map.of(),
                    WatchedReceipts.NONE,
                    /* isFirstAccessCheck= */ false);
        } catch (WalFullException | ShardBusyException e) {
            openTransactions.restore(owner, transaction);
            throw e;
        } catch (ShardNotServedException e) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "another group of the cluster serves the keys; use transaction.run");
        }
    }

    /**
     * Executes a transaction.
     *
     * @param watchedRoomOffsets the next offset that each watched room must have
     * @param isFirstAccessCheck false if the commands already passed access control when they were queued
     */
    private void execute(
            CommandCall call,
            List<Step> steps,
            List<Watched> watched,
            Map<Bytes, Long> watchedRoomOffsets,
            WatchedReceipts receipts,
            boolean isFirstAccessCheck) {
        long bytes = steps.stream()
                .mapToLong(step -> OpenTransactionRegistry.estimateHeapBytes(step.payload()))
                .sum();
        if (!accessor.hasLogSpace(bytes + IdempotentRequestExecutor.LOG_BYTES)) {
            throw new WalFullException();
        }
        List<PlannedStep> planned = steps.stream()
                .map(step -> validateAndPlan(step, isFirstAccessCheck))
                .toList();
        long shards = bridge.shardMaskOf(watched.stream().map(Watched::key).toList())
                | bridge.shardMaskOf(
                        watchedRoomOffsets.keySet().stream().map(Bytes::toArray).toList())
                | bridge.shardMaskOf(receipts.queueNames());
        for (PlannedStep plannedStep : planned) {
            shards |= plannedStep.shards();
        }
        boolean needsAllShards =
                planned.stream().anyMatch(plannedStep -> RespBridgeHandlers.usesUnnamedKeys(plannedStep.effective()));
        call.out()
                .verbatim(bridge.idempotentExecutor()
                        .executeOnce(executor.currentReply().session(), "transaction", shards, needsAllShards, () -> {
                            if (needsAllShards) {
                                // Lock all shards up front, so that any wait for a long script comes before the first
                                // write. The enclosing shard transaction keeps the locks after this nested commit.
                                accessor.begin(accessor.groups().servedShards());
                                accessor.commit();
                            }
                            JsonResultEncoder out = new JsonResultEncoder(256);
                            boolean unchanged = watched.stream()
                                            .allMatch(watch -> currentKeyVersion(watch.key()) == watch.version())
                                    && watchedRoomOffsets.entrySet().stream()
                                            .allMatch(
                                                    watch -> currentRoomNextOffset(watch.getKey()) == watch.getValue())
                                    && receipts.areValid(accessor, scratch);
                            out.beginObject().name("success").flag(unchanged);
                            if (unchanged) {
                                admit(planned);
                                out.name("results").beginArray();
                                Set<Bytes> oversizedNames = new HashSet<>();
                                planned.forEach(plannedStep -> executeStep(call, plannedStep, out, oversizedNames));
                                out.endArray();
                            } else {
                                out.name("aborted").flag(true).name("message").text("a watched key has changed");
                            }
                            return out.endObject().toArray();
                        }));
    }

    /**
     * Checks the transaction as a whole against the result size limit and admission control, before its first command
     * runs.
     */
    private void admit(List<PlannedStep> planned) {
        if (planned.stream().mapToLong(this::oldValueBytesMax).sum() > RESULTS_BYTES_MAX) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        TransactionAdmission admission = new TransactionAdmission();
        planned.forEach(plannedStep -> admission.add(
                plannedStep.effective(),
                plannedStep.bytes(),
                plannedStep.names().size()));
        admission.check(accessor);
        admission.prepare(accessor);
    }

    /**
     * Executes one command. As in Redis, a failure does not stop the others, with the exceptions of
     * {@link ShardTransaction#noteError}. A write is refused if it could change data that was too large to return.
     *
     * @param oversizedNames the keys, queues and rooms of the commands whose results were too large
     */
    private void executeStep(CommandCall call, PlannedStep planned, JsonResultEncoder out, Set<Bytes> oversizedNames) {
        CommandSpec spec = planned.command().spec();
        int resultStart = out.size();
        try {
            if (spec.writes() && !oversizedNames.isEmpty() && mayChangeAny(planned, oversizedNames)) {
                throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
            }
            if (spec.writes()) {
                accessor.admitTransactionWrite();
            }
            // A HistoryMissException (stream events must be loaded from disk) restarts the whole transaction. Any other
            // error becomes this command's result.
            runHandler(call, planned, out);
        } catch (HistoryMissException e) {
            throw e;
        } catch (SynapException e) {

            if (e.code() == ErrorCode.NO_PERMISSION) {
                call.identity()
                        .auditRefusal(
                                spec.name(), executor.currentReply().authState().host(), e);
            }
            out.truncate(resultStart);
            out.beginObject().name("error").text(String.valueOf(e.getMessage()));
            out.name("code").text(e.code().name()).endObject();
            if (e.code() == ErrorCode.REPLY_TOO_LARGE) {
                planned.names().forEach(name -> oversizedNames.add(Bytes.of(name)));
            }
        }
    }

    private static boolean mayChangeAny(PlannedStep planned, Set<Bytes> names) {
        return planned.effective().isScriptThatMayWrite()
                || (planned.effective().writes() && planned.names().isEmpty())
                || planned.names().stream().map(Bytes::of).anyMatch(names::contains);
    }

    private void runHandler(CommandCall call, PlannedStep planned, JsonResultEncoder out) {
        if (!hasSpaceForResult(planned, out.size())) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        CommandSpec spec = planned.command().spec();
        ResourceAccessFilter accessFilter =
                ResourceAccessFilter.of(spec, call.identity().permissions());
        TransactionStepCall step = new TransactionStepCall(
                call, accessFilter, planned.payload(), out, spec.writes() ? Integer.MAX_VALUE : RESULTS_BYTES_MAX);
        planned.command().handler().handle(step);
        // Fail if the result that was just written exceeds the limit.
        step.ensureCapacity(0);
    }

    /**
     * Returns false if the command is a write that returns data, and that data would push the results beyond their
     * limit.
     *
     * @param resultBytesSoFar the size of the results so far
     */
    private boolean hasSpaceForResult(PlannedStep planned, int resultBytesSoFar) {
        long oldValueBytes = oldValueBytesMax(planned);
        CommandSpec carried = planned.effective();
        boolean onlyWrites = carried.writes() && !carried.returnsData();
        boolean returnsData = oldValueBytes > 0 || (planned.command().spec().returnsData() && !onlyWrites);
        return !returnsData || resultBytesSoFar + oldValueBytes <= RESULTS_BYTES_MAX;
    }

    /** Returns an upper bound for the JSON size of the old values that a string write such as GETDEL returns. */
    private long oldValueBytesMax(PlannedStep planned) {
        CommandSpec spec = planned.command().spec();
        if (!spec.writes()
                || spec.family() != CommandFamily.KV
                || !(spec.returnsData() || planned.payload().flag("get"))) {
            return 0;
        }
        long bytes = 0;
        for (byte[] key : planned.names()) {
            long entry = accessor.findLocked(scratch.set(key).address(), key.length);
            bytes += entry != 0 && KeyValueEntry.isString(entry) ? KeyValueEntry.valueLength(entry) : 0;
        }
        return TransactionStepCall.ESCAPED_BYTES * bytes;
    }

    /** Validates a command before its execution: its name, its fields and its permissions. */
    private PlannedStep validateAndPlan(Step step, boolean isFirstAccessCheck) {
        CommandRegistry.Entry command = executor.registry().find(step.command());
        if (command == null) {
            throw executor.registry().unknownCommandError(step.command());
        }
        CommandSpec spec = command.spec();
        boolean hasKeyArguments = spec.domain() == PermissionDomain.KV
                && !spec.resourceArguments().isEmpty();
        boolean isPassThrough = RespBridgeHandlers.PASS_THROUGH_COMMANDS.contains(spec);
        // Allow only key commands, pass-through Redis commands, and commands that support idempotency sessions.
        if (!(hasKeyArguments || isPassThrough || spec.retrySafety() == RetrySafety.IN_SESSION)
                || spec.has(CommandTrait.NOT_IN_TRANSACTION)) {
            throw notAllowedInTransactionError(spec.name());
        }
        JsonObjectReader payload = JsonObjectReader.of(step.payload()).allowOnly(command.payloadSchema());
        RespCommandMapping mapping = RespCommandMappings.find(spec.name());
        List<byte[]> names;
        if (isPassThrough) {
            List<byte[]> arguments = bridge.passThroughArguments(payload);
            spec = RespBridgeHandlers.passThroughSpec(spec, arguments);
            if (RespBridgeHandlers.runsOutsideShards(spec)) {
                throw notAllowedInTransactionError(spec.redisName());
            }
            var _ = RespBridgeHandlers.connectionState(payload);
            names = bridge.commandBridge().keys(arguments);
        } else {
            names = mapping == null
                    ? names(spec, payload)
                    : bridge.translate(mapping, payload).keys();
        }
        if (isFirstAccessCheck) {
            executor.accessControl().check(spec, executor.currentReply());
        } else {
            executor.accessControl().recheckPermissions(spec, executor.currentReply());
        }
        ResourceAccessFilter accessFilter =
                ResourceAccessFilter.of(spec, executor.currentReply().identity().permissions());
        names.forEach(name -> accessFilter.require(scratch.set(name)));
        // Halve the heap estimate, which counts two bytes per character.
        long bytes = OpenTransactionRegistry.estimateHeapBytes(step.payload()) / 2;
        return new PlannedStep(command, spec, payload, names, bridge.shardMaskOf(names), bytes);
    }

    private static SynapException notAllowedInTransactionError(String name) {
        return new SynapException(ErrorCode.NOT_SUPPORTED, "'" + name + "' cannot be part of a transaction");
    }

    /**
     * Returns the keys, queues and rooms of a command. A field holds one name, a list of names, or key-value pairs in
     * any form.
     */
    private List<byte[]> names(CommandSpec spec, JsonObjectReader payload) {
        List<byte[]> names = new ArrayList<>();
        for (CommandSpec.ResourceArgument name : spec.resourceArguments()) {
            JsonNode node = payload.find(name.argument());
            // Skip absent fields, and the name of a consumer group if the command names another resource too.
            if (node == null
                    || node.isNull()
                    || (name.resource() == ResourceKind.GROUP
                            && spec.resourceArguments().size() > 1)) {
                continue;
            }
            if (node.isObject()) {
                node.fieldNames()
                        .forEachRemaining(key -> names.add(scratch.set(key).toArray()));
                continue;
            }
            for (JsonNode element : node.isArray() ? node : List.of(node)) {
                JsonNode key = element.isObject() ? element.path("key") : element.isArray() ? element.path(0) : element;
                names.add(JsonToRespTranslator.parseText(name.argument(), key, scratch));
            }
        }
        return names;
    }
}
