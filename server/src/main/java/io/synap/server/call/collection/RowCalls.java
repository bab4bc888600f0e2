package io.synap.server.call.collection;

import io.synap.engine.family.Family.Kind;
import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.table.CommandRow;
import io.synap.server.call.CallLimits;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandLoop;
import io.synap.server.call.LogFull;
import io.synap.server.call.PendingReply;
import io.synap.server.call.RedisCommands;
import io.synap.server.command.AllowedNames;
import io.synap.server.command.CommandCatalogue;
import io.synap.server.command.CommandSpec;
import io.synap.server.command.Family;
import io.synap.server.command.RowCatalogue;
import io.synap.server.node.Access;
import io.synap.server.node.RequestMemory;
import io.synap.server.node.SessionReplies;
import io.synap.server.node.SessionRequest;
import io.synap.server.security.Domain;
import io.synap.server.value.Fields;
import io.synap.server.value.NativeText;
import io.synap.server.value.ValueOutput;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Executes named commands as commands of the Redis protocol. Confined to one event loop. */
public final class RowCalls {
    /** The commands that carry a command of the Redis protocol. */
    static final List<String> GENERAL = List.of("redis.call", "redis.call_ro");

    private static final int ARGUMENT_LOG_BYTES = 96;

    private final CommandLoop loop;
    private final Access access;
    private final CallLimits limits;
    private final RedisCommands.Source source;
    private final SessionReplies sessions;
    private final CollectionCounts counts;
    private final NativeText scratch = new NativeText();
    private final NativeText reply = new NativeText();
    /** Created when first needed. */
    private @Nullable RedisCommands redis;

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
            @Nullable SessionRequest session) {}

    RowCalls(CommandLoop loop, CallLimits limits, RedisCommands.Source source, CollectionCounts counts) {
        this.loop = loop;
        this.access = loop.access();
        this.limits = limits;
        this.source = source;
        this.counts = counts;
        this.sessions = new SessionReplies(access);
    }

    RedisCommands redis() {
        RedisCommands own = redis;
        if (own == null) {
            own = source.on(access, loop.timers(), limits.replyBytesMax());
            redis = own;
        }
        return own;
    }

    SessionReplies sessions() {
        return sessions;
    }

    RowArguments arguments(CommandRow row, Fields payload) {
        return new RowArguments(row, payload, limits, scratch);
    }

    /** @param mustExist whether a null reply is the error KEY_NOT_FOUND */
    public void execute(CommandRow row, CommandCall call, Fields payload, boolean mustExist) {
        CommandSpec spec = CommandCatalogue.get(row.name());
        RowArguments arguments = arguments(row, payload);
        AllowedNames allowed = call.allowed();
        if (!allowed.isAll()) {
            arguments.keys().forEach(key -> allowed.require(scratch.set(key)));
        }
        boolean endsOptionally = row.steps().getLast().getFirst() instanceof CommandRow.Group;
        int answering = row.steps().size() - (endsOptionally ? 2 : 1);
        Job job = new Job(
                spec,
                arguments.steps(),
                answering,
                shards(arguments.keys()),
                usesUnnamedKeys(spec),
                loop.current(),
                session(spec));
        BiConsumer<ValueOutput, RedisValue> writer = (out, value) -> {
            counts.count(row);
            if (value.isNull() && mustExist) {
                throw new SynapException(ErrorCode.KEY_NOT_FOUND, "no such key, or no such item in it");
            }
            if (value.isNull()) {
                call.missed();
            }
            new RowResults(out, row, arguments, scratch).write(value);
        };
        long waitMillis = spec.waits() ? payload.integer("wait_ms", 0) : 0;
        if (waitMillis > 0 && !access.isInUnit()) {
            call.poll(Kind.KEY, arguments.keys(), waitMillis, (out, last) -> attempt(job, out, last, writer));
        } else {
            answer(job, call, writer);
        }
    }

    private boolean attempt(Job job, ValueOutput out, boolean last, BiConsumer<ValueOutput, RedisValue> writer) {
        byte[] encoded = atOnce(job);
        boolean answers = last || encoded[0] != '_';
        if (answers) {
            write(job, encoded, out, writer);
        }
        return answers;
    }

    void general(CommandSpec outer, CommandCall call) {
        List<byte[]> arguments = generalArguments(call.payload());
        CommandSpec spec = generalSpec(outer, arguments);
        if (!access.isInUnit()) {
            loop.control().check(spec, loop.current());
        }
        Job job = new Job(
                outer,
                List.of(arguments),
                0,
                shards(redis().keys(arguments)),
                usesUnnamedKeys(spec),
                loop.current(),
                isApart(spec) ? null : session(outer));
        answer(job, call, (out, value) -> {
            RowResults.any(out.beginObject().name("result"), value);
            out.endObject();
        });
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
        List<byte[]> arguments = List.of(RowArguments.ascii("SCRIPT"), RowArguments.ascii(subcommand));
        RedisValue value = RedisValue.read(
                reply.set(redis().execute(arguments, loop.current()).resultNow())
                        .address());
        if (value.isError() && !value.text().startsWith("NOTBUSY")) {
            throw value.error();
        }
        return !value.isError();
    }

    List<byte[]> generalArguments(Fields payload) {
        List<byte[]> arguments = new ArrayList<>();
        payload.array("args", limits.batchMax()).forEach(each -> arguments.add(RowArguments.value(each, scratch)));
        return arguments;
    }

    /** @throws SynapException if the arguments are no command on data */
    static CommandSpec generalSpec(CommandSpec outer, List<byte[]> arguments) {
        String name = arguments.isEmpty() ? "" : new String(arguments.getFirst(), StandardCharsets.UTF_8);
        CommandSpec spec = CommandCatalogue.ofRedis(name.toUpperCase(Locale.ROOT));
        if (spec == null) {
            throw new SynapException(ErrorCode.UNKNOWN_COMMAND, "unknown command '" + Fields.shorten(name) + "'");
        }
        if (spec.domain() == Domain.ADMIN || spec.family() == Family.PUBSUB) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED,
                    "'" + outer.name() + "' executes commands on data, not " + spec.redisName());
        }
        if (RowCatalogue.mayWrite(spec) && !outer.writes()) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, spec.redisName() + " can write; use redis.call");
        }
        return spec;
    }

    /** Bit i is shard i. */
    long shards(List<byte[]> names) {
        long shards = 0;
        for (byte[] name : names) {
            shards |= 1L << Slots.shardOf(scratch.set(name).address(), name.length);
        }
        return shards;
    }

    private void answer(Job job, CommandCall call, BiConsumer<ValueOutput, RedisValue> writer) {
        if (job.steps().size() > 1 || job.session() != null) {
            write(job, atOnce(job), call.out(), writer);
            return;
        }
        CompletableFuture<byte[]> encoded = redis().execute(job.steps().getFirst(), job.client(), this::reserve);
        if (encoded.isDone()) {
            write(job, encoded.resultNow(), call.out(), writer);
            return;
        }
        call.await(encoded, later -> {
            // Other replies have run between its slices.
            access.observeAll();
            write(job, later, call.out(), writer);
        });
    }

    private @Nullable SessionRequest session(CommandSpec spec) {
        return spec.writes() && !access.isInUnit() ? loop.current().session() : null;
    }

    /**
     * Whether a command is executed outside the shards and by another thread, so that no shard transaction can contain
     * it.
     */
    static boolean isApart(CommandSpec redis) {
        return redis.redisName().equals("FUNCTION");
    }

    /** Whether a command can need shards that its arguments do not tell: a script, SORT, or a command on all keys. */
    static boolean usesUnnamedKeys(CommandSpec spec) {
        return spec.family() == Family.SCRIPT
                || spec.redisName().startsWith("SORT")
                || (spec.domain() == Domain.KV
                        && spec.names().isEmpty()
                        && !spec.keys().any());
    }

    /** Executes the steps as one shard transaction, and within a session only once. */
    private byte[] atOnce(Job job) {
        long bytes = SessionReplies.LOG_BYTES;
        for (List<byte[]> step : job.steps()) {
            bytes += step.stream()
                    .mapToLong(each -> each.length + (long) ARGUMENT_LOG_BYTES)
                    .sum();
        }
        if (!access.hasLogSpace(bytes)) {
            throw new LogFull();
        }
        return sessions.once(job.session(), job.spec().name(), job.shards(), job.expands(), () -> {
            List<byte[]> replies = new ArrayList<>();
            for (List<byte[]> step : job.steps()) {
                replies.add(redis().execute(step, job.client(), this::reserve).resultNow());
                if (replies.getLast()[0] == '-') {
                    return replies.getLast();
                }
            }
            return replies.get(job.answering());
        });
    }

    private void reserve(byte[] encoded) {
        RequestMemory.OF_PROCESS.give(takeHeap(encoded, false));
        try {
            var _ = RedisValue.read(reply.set(encoded).address());
        } finally {
            var _ = reply.reserve(0);
        }
    }

    /** Returns what it has taken. The result of a write is converted even if other requests have taken the memory since. */
    private long takeHeap(byte[] encoded, boolean isWritten) {
        RequestMemory memory = RequestMemory.OF_PROCESS;
        long heap = encoded.length <= RedisCommands.UNCOUNTED_BYTES ? 0 : heapBytes(encoded);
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

    private void write(Job job, byte[] encoded, ValueOutput out, BiConsumer<ValueOutput, RedisValue> writer) {
        long heap = 0;
        try {
            heap = takeHeap(encoded, job.spec().writes());
            RedisValue value = RedisValue.read(reply.set(encoded).address());
            if (value.isError()) {
                throw value.error();
            }
            writer.accept(out, value);
        } catch (SynapException wrong) {
            throw wrong.code() == ErrorCode.REPLY_TOO_LARGE ? lost(job, wrong) : wrong;
        } finally {
            RequestMemory.OF_PROCESS.give(heap);
            var _ = reply.reserve(0);
        }
    }

    /** What a reply can take of the heap while its result is written and sent; more than there is if the result would be too long. */
    private long heapBytes(byte[] encoded) {
        long escaped = 0;
        for (byte each : encoded) {
            escaped +=
                    each >= 0 && each < ' ' ? StepCall.ESCAPED_BYTES : each < 0 || each == '"' || each == '\\' ? 2 : 1;
        }
        // An output reserves space for the worst case, and its content is copied for the socket.
        long heap = (2L + StepCall.ESCAPED_BYTES) * encoded.length + 2 * escaped;
        return escaped > limits.replyBytesMax() ? RequestMemory.OF_PROCESS.bytesMax() + 1 : heap;
    }

    /** The error of a write must not say that nothing has happened. */
    private static SynapException lost(Job job, SynapException reason) {
        return job.spec().writes() ? RedisCommands.resultLost(reason) : reason;
    }
}
