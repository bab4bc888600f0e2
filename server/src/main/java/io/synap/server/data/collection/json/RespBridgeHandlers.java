package io.synap.server.data.collection.json;

import io.synap.engine.family.DataTypeStore.Kind;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.dispatch.RedisCommandBridge.ConnectionState;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.IdempotentRequestExecutor;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.DatabaseParameter;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Executes named commands as commands of the Redis protocol. Confined to one event loop. */
public final class RespBridgeHandlers {
    /** The commands that carry a command of the Redis protocol. */
    static final List<CommandSpec> GENERAL =
            List.of(CollectionDescriptors.REDIS_CALL, CollectionDescriptors.REDIS_CALL_RO);

    /** The server commands that need no connection and change nothing. */
    private static final Set<String> STATELESS = Set.of("PING", "ECHO", "TIME", "INFO", "COMMAND");

    private static final int ARGUMENT_LOG_BYTES = 96;

    private final CommandExecutor loop;
    private final ShardAccessor access;
    private final CommandLimits limits;
    private final RedisCommandBridge.Source source;
    private final IdempotentRequestExecutor sessions;
    private final CollectionCommandCounters counts;
    private final NativeByteString scratch = new NativeByteString();
    /** Holds the encoded reply while its result is written. */
    private final NativeByteString reply = new NativeByteString();
    /** Created when first needed. */
    private @Nullable RedisCommandBridge redis;

    /**
     * One request.
     *
     * @param answering the step whose reply is the result
     */
    private record Job(
            CommandSpec spec,
            List<List<byte[]>> steps,
            int answering,
            long shards,
            boolean expands,
            PendingReply client,
            ConnectionState connection,
            @Nullable IdempotencySequencer session) {}

    RespBridgeHandlers(
            CommandExecutor loop,
            CommandLimits limits,
            RedisCommandBridge.Source source,
            CollectionCommandCounters counts) {
        this.loop = loop;
        this.access = loop.access();
        this.limits = limits;
        this.source = source;
        this.counts = counts;
        this.sessions = new IdempotentRequestExecutor(access);
    }

    RedisCommandBridge redis() {
        RedisCommandBridge own = redis;
        if (own == null) {
            own = source.on(access, loop.timers(), limits.replyBytesMax());
            redis = own;
        }
        return own;
    }

    IdempotentRequestExecutor sessions() {
        return sessions;
    }

    JsonToRespTranslator arguments(RespCommandMapping row, JsonObjectReader payload) {
        return new JsonToRespTranslator(row, payload, limits, scratch);
    }

    /** @param mustExist whether a null reply is the error KEY_NOT_FOUND */
    public void execute(RespCommandMapping row, CommandCall call, JsonObjectReader payload, boolean mustExist) {
        CommandSpec spec = CommandCatalogue.get(row.name());
        JsonToRespTranslator arguments = arguments(row, payload);
        ResourceAccessFilter allowed = call.allowed();
        if (!allowed.isAll()) {
            arguments.keys().forEach(key -> allowed.require(scratch.set(key)));
        }
        int answering = row.steps().size() - 1;
        while (row.steps().get(answering).getFirst() instanceof RespCommandMapping.Group) {
            answering--;
        }
        Job job = new Job(
                spec,
                arguments.steps(),
                answering,
                shards(arguments.keys()),
                usesUnnamedKeys(spec),
                loop.current(),
                ConnectionState.DEFAULT,
                session(spec));
        BiConsumer<ResultEncoder, RespReplyTree> writer = (out, value) -> {
            if (access.transaction().dryRun() == null) {
                counts.count(row);
            }
            if (value.isNull() && mustExist) {
                throw new SynapException(ErrorCode.KEY_NOT_FOUND, "no such key, or no such item in it");
            }
            if (value.isNull()) {
                call.missed();
            }
            new RespToJsonTranslator(out, row, arguments, scratch).write(value);
        };
        long waitMillis = spec.waits() ? payload.integer(CommonCommandFields.WAIT_MS, 0) : 0;
        if (waitMillis > 0 && !access.isInTransaction()) {
            if (job.session() != null) {
                job.session().allowOvertaking();
            }
            call.poll(Kind.KEY, arguments.keys(), waitMillis, (out, last) -> attempt(job, out, last, writer));
        } else {
            answer(job, call, writer);
        }
    }

    private boolean attempt(Job job, ResultEncoder out, boolean last, BiConsumer<ResultEncoder, RespReplyTree> writer) {
        byte[] encoded;
        try {
            encoded = executeAtomically(job, last).resultNow();
        } catch (SynapException refused) {
            if (refused.code() != ErrorCode.CANCELLED) {
                throw refused;
            }
            // Another attempt was cancelled. This one ends as at its timeout, because no cancel has ended it.
            encoded = JsonToRespTranslator.ascii("_\r\n");
        }
        IdempotencySequencer session = job.session();
        boolean answers = last || encoded[0] != '_' || (session != null && session.isDecided());
        if (answers) {
            write(job, encoded, out, writer);
        }
        return answers;
    }

    void general(CommandSpec outer, CommandCall call) {
        List<byte[]> arguments = generalArguments(call.payload());
        CommandSpec spec = generalSpec(outer, arguments);
        ConnectionState connection = connectionState(call.payload());
        boolean isEncoded = call.payload().has(CollectionDescriptors.RESP);
        if (!access.isInTransaction()) {
            loop.control().check(spec, loop.current());
            CommandExecutor.classifyNoOps(loop.current(), spec);
        }
        if (runsOutsideShards(spec)) {
            loop.fenceEarlierAttempts();
        }
        Job job = new Job(
                outer,
                List.of(arguments),
                0,
                shards(redis().keys(arguments)),
                usesUnnamedKeys(spec),
                loop.current(),
                connection,
                runsOutsideShards(spec) ? null : session(outer));
        answer(job, call, (out, value) -> {
            out.beginObject().name("result");
            if (isEncoded) {
                ValueJsonCodec.bare(out, reply.address(), reply.length());
            } else {
                RespToJsonTranslator.any(out, value);
            }
            out.endObject();
        });
    }

    /** @throws SynapException if the database or the version of RESP does not exist */
    static ConnectionState connectionState(JsonObjectReader payload) {
        long version = payload.integer(CollectionDescriptors.RESP, 3);
        if (!CollectionDescriptors.RESP.allows(version)) {
            throw JsonObjectReader.invalid("'resp' must be 2 or 3");
        }
        return new ConnectionState(DatabaseParameter.of(payload), version == 3);
    }

    void flushScripts(CommandCall call) {
        int cached = redis().cachedScripts();
        var _ = script("FLUSH");
        call.out().beginObject().name("cleared").number(cached).endObject();
    }

    void killScript(CommandCall call) {
        call.out().beginObject().name("terminated").flag(script("KILL")).endObject();
    }

    /** Returns false if no script is running for it. */
    private boolean script(String subcommand) {
        List<byte[]> arguments = List.of(JsonToRespTranslator.ascii("SCRIPT"), JsonToRespTranslator.ascii(subcommand));
        RespReplyTree value = RespReplyTree.read(
                reply.set(redis().execute(arguments, loop.current()).resultNow())
                        .address());
        if (value.isError() && !value.text().startsWith("NOTBUSY")) {
            throw value.error();
        }
        return !value.isError();
    }

    List<byte[]> generalArguments(JsonObjectReader payload) {
        List<byte[]> arguments = new ArrayList<>();
        payload.array(CollectionDescriptors.ARGS, limits.batchMax())
                .forEach(each -> arguments.add(JsonToRespTranslator.value(each, scratch)));
        return arguments;
    }

    /** @throws SynapException if the arguments are no command on data */
    static CommandSpec generalSpec(CommandSpec outer, List<byte[]> arguments) {
        String name = arguments.isEmpty() ? "" : new String(arguments.getFirst(), StandardCharsets.UTF_8);
        CommandSpec spec = CommandCatalogue.ofRedis(name.toUpperCase(Locale.ROOT));
        if (spec == null) {
            throw new SynapException(
                    ErrorCode.UNKNOWN_COMMAND, "unknown command '" + JsonObjectReader.shorten(name) + "'");
        }
        boolean isOnData = spec.domain() != PermissionDomain.ADMIN && spec.family() != CommandFamily.PUBSUB;
        if (!isOnData && !STATELESS.contains(spec.redisName())) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED,
                    "'" + outer.name() + "' executes commands on data, not " + spec.redisName());
        }
        if (spec.mayWrite() && !outer.writes()) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, spec.redisName() + " can write; use redis.call");
        }
        return spec;
    }

    /** Bit i is shard i. */
    long shards(List<byte[]> names) {
        long shards = 0;
        for (byte[] name : names) {
            shards |= 1L << HashSlots.shardOf(scratch.set(name).address(), name.length);
        }
        return shards;
    }

    private void answer(Job job, CommandCall call, BiConsumer<ResultEncoder, RespReplyTree> writer) {
        CompletableFuture<byte[]> encoded = job.steps().size() > 1 || job.session() != null
                ? executeAtomically(job, true)
                : redis().execute(job.steps().getFirst(), job.client(), job.connection(), this::reserve);
        if (encoded.isDone()) {
            write(job, encoded.resultNow(), call.out(), writer);
            return;
        }
        // The client must be able to kill its script. In a session, only one that has written is suspended.
        if (job.spec().writes() && (job.spec().family() != CommandFamily.SCRIPT || job.session() != null)) {
            call.holdLaterCommands();
        }
        call.await(encoded, later -> {
            // Other replies have run between its slices.
            access.observeAll();
            write(job, later, call.out(), writer);
        });
    }

    private @Nullable IdempotencySequencer session(CommandSpec spec) {
        return spec.writes() && !access.isInTransaction() ? loop.current().session() : null;
    }

    /**
     * Whether a command is executed outside the shards and by another thread, so that no shard transaction can contain
     * it.
     */
    static boolean runsOutsideShards(CommandSpec redis) {
        return redis.redisName().equals("FUNCTION");
    }

    /** Whether a command can need shards that its arguments do not tell: a script, SORT, or a command on all keys. */
    static boolean usesUnnamedKeys(CommandSpec spec) {
        return spec.family() == CommandFamily.SCRIPT
                || spec.redisName().startsWith("SORT")
                || (spec.domain() == PermissionDomain.KV
                        && spec.names().isEmpty()
                        && !spec.keys().any());
    }

    /** A client repeats a request that is refused for a temporary reason, with the same number. */
    private boolean isTemporaryError(byte[] encoded) {
        return encoded[0] == '-'
                && RespReplyTree.read(reply.set(encoded).address())
                        .error()
                        .code()
                        .retryIsSafe();
    }

    /**
     * Executes the steps as one shard transaction, and within a session only once. Only a suspended script completes later.
     *
     * @param last false if the request keeps waiting after a null reply
     */
    private CompletableFuture<byte[]> executeAtomically(Job job, boolean last) {
        long bytes = IdempotentRequestExecutor.LOG_BYTES;
        for (List<byte[]> step : job.steps()) {
            bytes += step.stream()
                    .mapToLong(each -> each.length + (long) ARGUMENT_LOG_BYTES)
                    .sum();
        }
        if (!access.hasLogSpace(bytes)) {
            throw new WalFullException();
        }
        Predicate<byte[]> isDefinite = encoded -> (last || encoded[0] != '_') && !isTemporaryError(encoded);
        List<CompletableFuture<byte[]>> replies = new ArrayList<>();
        byte[] result = sessions.once(job.session(), job.spec().name(), job.shards(), job.expands(), isDefinite, () -> {
            access.transaction()
                    .allowSuspension(job.session() != null && job.steps().size() == 1);
            for (List<byte[]> step : job.steps()) {
                replies.add(redis().execute(step, job.client(), job.connection(), this::reserve));
                if (!replies.getLast().isDone()) {
                    return new byte[0];
                }
                if (replies.getLast().resultNow()[0] == '-') {
                    return replies.getLast().resultNow();
                }
            }
            return replies.get(job.answering()).resultNow();
        });
        return replies.isEmpty() || replies.getLast().isDone()
                ? CompletableFuture.completedFuture(result)
                : replies.getLast();
    }

    private void reserve(byte[] encoded) {
        RequestHeapBudget.OF_PROCESS.release(takeHeap(encoded, false));
        try {
            var _ = RespReplyTree.read(reply.set(encoded).address());
        } finally {
            var _ = reply.reserve(0);
        }
    }

    /** Returns what it has taken. The result of a write is converted even if other requests have taken the memory since. */
    private long takeHeap(byte[] encoded, boolean isWritten) {
        RequestHeapBudget memory = RequestHeapBudget.OF_PROCESS;
        long heap = encoded.length <= RedisCommandBridge.UNCOUNTED_BYTES ? 0 : heapBytes(encoded);
        if (heap > memory.bytesMax()) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        if (heap == 0 || memory.takeMore(heap)) {
            return heap;
        }
        if (isWritten) {
            return 0;
        }
        throw memory.exhausted();
    }

    private void write(Job job, byte[] encoded, ResultEncoder out, BiConsumer<ResultEncoder, RespReplyTree> writer) {
        long heap = 0;
        try {
            heap = takeHeap(encoded, job.spec().writes());
            RespReplyTree value = RespReplyTree.read(reply.set(encoded).address());
            if (value.isError()) {
                throw value.error();
            }
            writer.accept(out, value);
        } catch (SynapException wrong) {
            throw wrong.code() == ErrorCode.REPLY_TOO_LARGE ? lost(job, wrong) : wrong;
        } finally {
            RequestHeapBudget.OF_PROCESS.release(heap);
            var _ = reply.reserve(0);
        }
    }

    /** A reply's peak heap use while it is written and sent; more than the heap if the result would be too long. */
    private long heapBytes(byte[] encoded) {
        long escaped = 0;
        for (byte each : encoded) {
            escaped += each >= 0 && each < ' '
                    ? TransactionStepCall.ESCAPED_BYTES
                    : each < 0 || each == '"' || each == '\\' ? 2 : 1;
        }
        // An output reserves space for the worst case, and its content is copied for the socket.
        long heap = (2L + TransactionStepCall.ESCAPED_BYTES) * encoded.length + 2 * escaped;
        return escaped > limits.replyBytesMax() ? RequestHeapBudget.OF_PROCESS.bytesMax() + 1 : heap;
    }

    /** The error of a write must not say that nothing has happened. */
    private static SynapException lost(Job job, SynapException reason) {
        return job.spec().writes() ? RedisCommandBridge.resultLost(reason) : reason;
    }
}
