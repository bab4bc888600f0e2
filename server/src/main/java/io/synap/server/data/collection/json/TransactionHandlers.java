package io.synap.server.data.collection.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import io.synap.server.core.command.InternalQueues;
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
import io.synap.server.core.node.TransactionDryRun;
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
 * Handles the commands {@code transaction.*}. A transaction calls the usual handlers of its commands within one shard
 * transaction. Confined to one event loop.
 */
final class TransactionHandlers {
    private static final String CLIENT = "client_id";
    private static final int CLIENT_CHARS_MAX = 256;

    /** The results are written while the shards are held. */
    private static final int RESULTS_BYTES_MAX = 8 << 20;

    private final CommandExecutor loop;
    private final ShardAccessor access;
    private final CommandLimits limits;
    private final RespBridgeHandlers rows;
    private final OpenTransactionRegistry open;
    private final NativeByteString scratch = new NativeByteString();

    /**
     * A command that was checked.
     *
     * @param effective differs from that of the command if it carries one of the Redis protocol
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
            CommandExecutor loop, CommandLimits limits, RespBridgeHandlers rows, OpenTransactionRegistry open) {
        this.loop = loop;
        this.access = loop.access();
        this.limits = limits;
        this.rows = rows;
        this.open = open;
    }

    void register() {
        loop.commands()
                .add(TransactionDescriptors.TRANSACTION_RUN, this::run)
                .add(TransactionDescriptors.TRANSACTION_EXEC, this::exec)
                .add(TransactionDescriptors.TRANSACTION_WATCH, this::watch)
                .add(TransactionDescriptors.TRANSACTION_MULTI, call -> {
                    open.begin(owner(call), access.now());
                    done(call, "Transaction started").endObject();
                })
                .add(TransactionDescriptors.TRANSACTION_DISCARD, call -> {
                    open.discard(owner(call), access.now());
                    done(call, "Transaction discarded").endObject();
                })
                .add(TransactionDescriptors.TRANSACTION_UNWATCH, call -> {
                    open.unwatch(owner(call), access.now());
                    done(call, "Keys unwatched").endObject();
                });
        loop.setTransactionQueue((spec, call) -> open.hasAny() && queue(spec, call));
    }

    private static Owner owner(CommandCall call) {
        String client = call.payload().textOrNull(CLIENT);
        if (client != null && client.length() > CLIENT_CHARS_MAX) {
            throw JsonObjectReader.invalid("'" + CLIENT + "' has at most " + CLIENT_CHARS_MAX + " characters");
        }
        return new Owner(call.identity(), client == null ? "" : client);
    }

    private static ResultEncoder done(CommandCall call, String message) {
        return call.out()
                .beginObject()
                .name("success")
                .flag(true)
                .name("message")
                .text(message);
    }

    /** Queues a write whose client has a transaction; false if the command is executed as usual. */
    private boolean queue(CommandSpec spec, CommandCall call) {
        JsonNode client = spec.writes() && !spec.name().startsWith("transaction.")
                ? call.payload().find(CLIENT)
                : null;
        if (client == null || !client.isTextual()) {
            return false;
        }
        Owner owner = new Owner(call.identity(), client.textValue());
        if (!open.queues(owner, access.now())) {
            return false;
        }
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        call.payload().names().forEach(name -> payload.set(name, call.payload().any(name)));
        Step step = new Step(spec.name(), payload);
        try {
            if (loop.current().session() != null) {
                throw new SynapException(ErrorCode.NOT_SUPPORTED, "a queued command cannot have a number");
            }
            var _ = plan(step, false);
        } catch (SynapException refused) {
            open.fail(owner, spec.name() + " was refused");
            throw refused;
        }
        open.add(owner, step, limits.batchMax(), access.now());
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
        ResultEncoder out = done(call, "Keys watched").name("versions").beginObject();
        for (String key : keys.stream().distinct().toList()) {
            call.allowed().require(scratch.set(key));
            byte[] name = scratch.toArray();
            watched.add(new Watched(name, version(name)));
            out.name(key).number(watched.getLast().version());
        }
        out.endObject().endObject();
        if (call.payload().has(CLIENT)) {
            open.watch(owner(call), watched, limits.batchMax(), access.now());
        }
    }

    private long version(byte[] key) {
        try {
            long entry = access.peekEntry(scratch.set(key).address(), key.length);
            return entry == 0 ? 0 : KeyValueEntry.version(entry);
        } finally {
            access.close();
        }
    }

    private long nextOffset(Bytes name) {
        scratch.set(name.toArray());
        try {
            StreamRoom room = access.open(scratch.address(), scratch.length())
                    .streams()
                    .find(scratch.address(), scratch.length(), access.now());
            return room == null ? 0 : room.nextOffset();
        } finally {
            access.close();
        }
    }

    private void run(CommandCall call) {
        JsonObjectReader payload = call.payload();
        List<Step> steps = new ArrayList<>();
        for (JsonNode each : payload.array(TransactionDescriptors.COMMANDS, limits.batchMax())) {
            JsonObjectReader command = JsonObjectReader.of(each);
            steps.add(new Step(command.text("command"), each.path("payload")));
        }
        List<Watched> watched = new ArrayList<>();
        JsonObjectReader versions = payload.object(TransactionDescriptors.WATCH);
        for (String key : versions.names()) {
            if (watched.size() == limits.batchMax()) {
                throw JsonObjectReader.invalid("field 'watch' holds more than " + limits.batchMax() + " elements");
            }
            long version = JsonToRespTranslator.integer("watch", versions.any(key));
            call.identity().rights().require(PermissionDomain.KV, Permission.READ, scratch.set(key));
            watched.add(new Watched(scratch.toArray(), version));
        }
        JsonObjectReader offsets = payload.object(TransactionDescriptors.WATCH_ROOMS);
        Map<Bytes, Long> rooms = new HashMap<>();
        for (String room : offsets.names()) {
            if (rooms.size() == limits.batchMax()) {
                throw JsonObjectReader.invalid(
                        "field 'watch_rooms' holds more than " + limits.batchMax() + " elements");
            }
            long offset = JsonToRespTranslator.integer("watch_rooms", offsets.any(room));
            call.identity().rights().require(PermissionDomain.STREAM, Permission.READ, scratch.set(room));
            rooms.put(Bytes.of(scratch.toArray()), offset);
        }
        execute(call, steps, watched, rooms, true);
    }

    private void exec(CommandCall call) {
        Owner owner = owner(call);
        OpenTransactionRegistry.OpenTransaction own = open.take(owner, access.now());
        try {
            execute(call, own.steps, own.watched, Map.of(), false);
        } catch (WalFullException | ShardBusyException later) {
            open.giveBack(owner, own);
            throw later;
        } catch (ShardNotServedException away) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED, "another group of the cluster serves the keys; use transaction.run");
        }
    }

    /**
     * @param rooms the next offset that each must have
     * @param counts whether the commands have not passed the rules of access control yet
     */
    private void execute(
            CommandCall call, List<Step> steps, List<Watched> watched, Map<Bytes, Long> rooms, boolean counts) {
        long bytes = steps.stream()
                .mapToLong(step -> OpenTransactionRegistry.bytesOf(step.payload()))
                .sum();
        if (!access.hasLogSpace(bytes + IdempotentRequestExecutor.LOG_BYTES)) {
            throw new WalFullException();
        }
        List<PlannedStep> planned =
                steps.stream().map(step -> plan(step, counts)).toList();
        long shards = rows.shards(watched.stream().map(Watched::key).toList())
                | rows.shards(rooms.keySet().stream().map(Bytes::toArray).toList());
        for (PlannedStep each : planned) {
            shards |= each.shards();
        }
        boolean usesAll = planned.stream().anyMatch(each -> RespBridgeHandlers.usesUnnamedKeys(each.effective()));
        call.out().verbatim(rows.sessions().once(loop.current().session(), "transaction", shards, usesAll, () -> {
            if (usesAll) {
                // The enclosing shard transaction keeps them. So the request waits for a long script before it has
                // written.
                access.begin(access.groups().served());
                access.commit();
            }
            JsonResultEncoder out = new JsonResultEncoder(256);
            boolean unchanged = watched.stream().allMatch(each -> version(each.key()) == each.version())
                    && rooms.entrySet().stream().allMatch(each -> nextOffset(each.getKey()) == each.getValue());
            out.beginObject().name("success").flag(unchanged);
            if (unchanged) {
                admit(planned);
                checkAll(call, planned);
                out.name("results").beginArray();
                Set<Bytes> unread = new HashSet<>();
                planned.forEach(each -> execute(call, each, out, unread));
                out.endArray();
            } else {
                out.name("aborted").flag(true).name("message").text("a watched key has changed");
            }
            return out.endObject().toArray();
        }));
    }

    private void admit(List<PlannedStep> planned) {
        if (planned.stream().mapToLong(this::returnedBytes).sum() > RESULTS_BYTES_MAX) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        TransactionAdmission admission = new TransactionAdmission();
        planned.forEach(each ->
                admission.add(each.effective(), each.bytes(), each.names().size()));
        admission.check(access);
        admission.prepare(access);
    }

    /** @throws SynapException as {@link TransactionDryRun#check} */
    private void checkAll(CommandCall call, List<PlannedStep> planned) {
        if (planned.stream()
                .dropWhile(each -> !TransactionDryRun.changes(each.effective()))
                .skip(1)
                .noneMatch(this::needsCheck)) {
            return;
        }
        JsonResultEncoder results = new JsonResultEncoder(256);
        results.beginArray();
        try (var dryRun = new TransactionDryRun(access)) {
            for (PlannedStep each : planned) {
                CommandSpec spec = each.effective();
                each.names().forEach(name -> dryRun.uses(spec, scratch.set(name).address(), name.length));
                int size = results.size();
                if (needsCheck(each) && !dryRun.check(spec, () -> handle(call, each, results))) {
                    results.truncate(size);
                }
                dryRun.next(spec);
            }
        }
    }

    private boolean mayBeDeniedRoom(PlannedStep step) {
        return TransactionDryRun.needsCheckOnRoom(
                        step.effective(), loop.current().identity().rights())
                && step.names().stream()
                        .anyMatch(
                                name -> access.rooms().exists(scratch.set(name).address(), name.length));
    }

    private boolean needsCheck(PlannedStep step) {
        CommandSpec spec = step.effective();
        boolean hasResult = TransactionDryRun.canCheck(spec) && (!spec.writes() || spec.returnsData());
        // A character has up to three bytes. Jobs record a refused message as a failed run, so their queues reply for
        // each command.
        return (hasResult || mayBeDeniedRoom(step) || TransactionDryRun.needsCheck(access, spec, 3 * step.bytes()))
                && !(spec.domain() == PermissionDomain.QUEUE
                        && step.names().stream().anyMatch(InternalQueues::isInternal));
    }

    /**
     * As in Redis, a command that fails does not stop the others, except as {@link ShardTransaction#noteError} says. Nothing is
     * changed that could not be returned.
     *
     * @param unread the names of the commands whose results were too large
     */
    private void execute(CommandCall call, PlannedStep planned, JsonResultEncoder out, Set<Bytes> unread) {
        CommandSpec spec = planned.command().spec();
        int size = out.size();
        access.transaction().beginStep();
        try {
            if (spec.writes() && !unread.isEmpty() && mayChangeAny(planned, unread)) {
                throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
            }
            if (spec.writes()) {
                access.ensureTransactionCapacity(planned.effective().has(RedisCommandFlag.DENYOOM));
            }
            handle(call, planned, out);
        } catch (HistoryMissException miss) {
            throw miss;
        } catch (SynapException wrong) {

            if (wrong.code() == ErrorCode.NO_PERMISSION) {
                call.identity().refused(spec.name(), loop.current().who().host(), wrong);
            }
            access.transaction().noteError(wrong, planned.effective().receives());
            out.truncate(size);
            out.beginObject().name("error").text(String.valueOf(wrong.getMessage()));
            out.name("code").text(wrong.code().name()).endObject();
            if (wrong.code() == ErrorCode.REPLY_TOO_LARGE) {
                planned.names().forEach(name -> unread.add(Bytes.of(name)));
            }
        }
    }

    private static boolean mayChangeAny(PlannedStep planned, Set<Bytes> names) {
        return planned.effective().isScriptThatMayWrite()
                || (planned.effective().writes() && planned.names().isEmpty())
                || planned.names().stream().map(Bytes::of).anyMatch(names::contains);
    }

    private void handle(CommandCall call, PlannedStep planned, JsonResultEncoder out) {
        if (!hasSpaceForResult(planned, out.size())) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        CommandSpec spec = planned.command().spec();
        ResourceAccessFilter allowed =
                ResourceAccessFilter.of(spec, call.identity().rights());
        TransactionStepCall step = new TransactionStepCall(
                call, allowed, planned.payload(), out, spec.writes() ? Integer.MAX_VALUE : RESULTS_BYTES_MAX);
        planned.command().handler().handle(step);
        step.ensureCapacity(0);
    }

    /** False for a write that returns data if the results, which have this size so far, would exceed their limit. */
    private boolean hasSpaceForResult(PlannedStep planned, int size) {
        long returned = returnedBytes(planned);
        CommandSpec carried = planned.effective();
        boolean onlyWrites = carried.writes() && !carried.returnsData();
        boolean returnsData = returned > 0 || (planned.command().spec().returnsData() && !onlyWrites);
        return !returnsData || size + returned <= RESULTS_BYTES_MAX;
    }

    /** The most that the result of a write can have of the string that it replaces or removes. */
    private long returnedBytes(PlannedStep planned) {
        CommandSpec spec = planned.command().spec();
        if (!spec.writes()
                || spec.family() != CommandFamily.KV
                || !(spec.returnsData() || planned.payload().flag("get"))) {
            return 0;
        }
        long bytes = 0;
        for (byte[] key : planned.names()) {
            long entry = access.findLocked(scratch.set(key).address(), key.length);
            bytes += entry != 0 && KeyValueEntry.isString(entry) ? KeyValueEntry.valueLength(entry) : 0;
        }
        return TransactionStepCall.ESCAPED_BYTES * bytes;
    }

    /** Checks what is known of a command before its execution: its name, its rights and, for a row, its fields. */
    private PlannedStep plan(Step step, boolean counts) {
        CommandRegistry.Entry command = loop.commands().find(step.command());
        if (command == null) {
            throw loop.commands().unknown(step.command());
        }
        CommandSpec spec = command.spec();
        boolean isOnKeys = spec.domain() == PermissionDomain.KV && !spec.names().isEmpty();
        boolean isGeneral = RespBridgeHandlers.GENERAL.contains(spec);
        if (!(isOnKeys || isGeneral || spec.retry() == RetrySafety.IN_SESSION)
                || spec.name().startsWith("transaction.")) {
            throw notInTransactions(spec.name());
        }
        JsonObjectReader payload = JsonObjectReader.of(step.payload());
        RespCommandMapping row = RespCommandMappings.find(spec.name());
        List<byte[]> names;
        if (isGeneral) {
            List<byte[]> arguments = rows.generalArguments(payload);
            spec = RespBridgeHandlers.generalSpec(spec, arguments);
            if (RespBridgeHandlers.runsOutsideShards(spec)) {
                throw notInTransactions(spec.redisName());
            }
            var _ = RespBridgeHandlers.connectionState(payload);
            names = rows.redis().keys(arguments);
        } else {
            names = row == null
                    ? names(spec, payload)
                    : rows.arguments(row, payload).keys();
        }
        if (counts) {
            loop.control().check(spec, loop.current());
        } else {
            loop.control().checkAgain(spec, loop.current());
        }
        ResourceAccessFilter allowed =
                ResourceAccessFilter.of(spec, loop.current().identity().rights());
        names.forEach(name -> allowed.require(scratch.set(name)));
        // The estimate counts two bytes for a character.
        long bytes = OpenTransactionRegistry.bytesOf(step.payload()) / 2;
        return new PlannedStep(command, spec, payload, names, rows.shards(names), bytes);
    }

    private static SynapException notInTransactions(String name) {
        return new SynapException(ErrorCode.NOT_SUPPORTED, "'" + name + "' cannot be part of a transaction");
    }

    /** The keys, queues and rooms of a command. A field has one, a list of them, or pairs of keys and values in any form. */
    private List<byte[]> names(CommandSpec spec, JsonObjectReader payload) {
        List<byte[]> names = new ArrayList<>();
        for (CommandSpec.Name name : spec.names()) {
            JsonNode node = payload.find(name.argument());
            if (node == null
                    || node.isNull()
                    || (name.resource() == ResourceKind.GROUP && spec.names().size() > 1)) {
                continue;
            }
            if (node.isObject()) {
                node.fieldNames()
                        .forEachRemaining(key -> names.add(scratch.set(key).toArray()));
                continue;
            }
            for (JsonNode each : node.isArray() ? node : List.of(node)) {
                JsonNode key = each.isObject() ? each.path("key") : each.isArray() ? each.path(0) : each;
                names.add(JsonToRespTranslator.text(name.argument(), key, scratch));
            }
        }
        return names;
    }
}
