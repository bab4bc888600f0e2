package io.synap.server.data.collection.json;

import io.synap.client.wire.Arguments;
import io.synap.engine.family.DataTypeStore.Kind;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.dispatch.RedisCommandBridge.ConnectionState;
import io.synap.server.core.dispatch.ScriptCacheBroadcast;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.IdempotentRequestExecutor;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.DatabaseParameter;
import io.synap.server.core.value.JsonArgumentParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import io.synap.server.data.transaction.RedisStepResolver;
import io.synap.server.data.transaction.RedisStepResolver.RedisStep;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Executes named (JSON or protobuf) commands through the RESP handlers. Confined to one event loop.
 *
 * <p>A request takes this path:
 *
 * <ol>
 *   <li>{@link JsonToRespTranslator} turns the payload into one or more Redis commands, the steps. The pass-through
 *       commands {@code redis.call} and {@code redis.call_ro} carry a Redis command instead.
 *   <li>{@link RedisCommandBridge} executes the steps. Several steps, and writes in an idempotency session, run in one
 *       shard transaction. Any other single step may complete asynchronously.
 *   <li>The RESP reply is parsed to a {@link RespReplyTree}, and {@link RespToJsonTranslator} writes it as the result.
 *       An error reply becomes a {@link SynapException}.
 * </ol>
 *
 * <p>A blocking command is a long poll that repeats its steps until the reply is not null, or until its timeout.
 *
 * <p>The conversion of a large reply counts towards the {@link RequestHeapBudget}. If the result of an applied write is
 * too large, the error says that the result was lost, not that the write was refused.
 */
public final class RespBridgeHandlers {
    /** The commands that carry a command of the Redis protocol. */
    static final List<CommandSpec> PASS_THROUGH_COMMANDS =
            List.of(CollectionDescriptors.REDIS_CALL, CollectionDescriptors.REDIS_CALL_RO);

    /** The server commands that need no connection and change nothing. */
    private static final Set<String> STATELESS = Set.of("PING", "ECHO", "TIME", "INFO", "COMMAND");

    /** The estimated write-ahead log overhead of one argument. */
    private static final int ARGUMENT_LOG_BYTES = 96;

    private final CommandExecutor executor;
    private final ShardAccessor accessor;
    private final CommandLimits limits;
    private final RedisCommandBridge.Source bridgeSource;
    private final IdempotentRequestExecutor idempotentExecutor;
    private final CollectionCommandCounters counts;
    private final NativeByteString scratch = new NativeByteString();
    /** Holds the encoded reply while its result is written. */
    private final NativeByteString replyBuffer = new NativeByteString();
    /** Created lazily. */
    private @Nullable RedisCommandBridge redis;

    /**
     * One request, translated to Redis commands.
     *
     * @param resultStep the index of the step whose reply is the result
     * @param shards the shards of its keys; bit i is shard i
     * @param session deduplicates retries of the request; null if there is no idempotency session
     */
    private record TranslatedRequest(
            CommandSpec spec,
            List<List<byte[]>> steps,
            int resultStep,
            long shards,
            boolean mayNeedMoreShards,
            PendingReply client,
            ConnectionState connection,
            @Nullable IdempotencySequencer session) {}

    RespBridgeHandlers(
            CommandExecutor executor,
            CommandLimits limits,
            RedisCommandBridge.Source bridgeSource,
            CollectionCommandCounters counts) {
        this.executor = executor;
        this.accessor = executor.access();
        this.limits = limits;
        this.bridgeSource = bridgeSource;
        this.counts = counts;
        this.idempotentExecutor = new IdempotentRequestExecutor(accessor);
    }

    RedisCommandBridge commandBridge() {
        RedisCommandBridge bridge = redis;
        if (bridge == null) {
            bridge = bridgeSource.create(accessor, executor.timers(), limits.replyBytesMax());
            redis = bridge;
        }
        return bridge;
    }

    /** Implements {@link RedisStepResolver}. */
    Optional<RedisStep> resolveStep(CommandSpec command, JsonObjectReader payload) {
        if (!PASS_THROUGH_COMMANDS.contains(command)) {
            return Optional.ofNullable(RespCommandMappings.find(command.name()))
                    .map(mapping ->
                            new RedisStep(command, translate(mapping, payload).keys(), usesUnnamedKeys(command)));
        }
        List<byte[]> arguments = passThroughArguments(payload);
        CommandSpec carried = passThroughSpec(command, arguments);
        if (runsOutsideShards(carried)) {
            throw RedisStepResolver.notAllowedError(carried.redisName());
        }
        var _ = connectionState(payload);
        return Optional.of(new RedisStep(carried, commandBridge().keys(arguments), usesUnnamedKeys(carried)));
    }

    private JsonToRespTranslator translate(RespCommandMapping mapping, JsonObjectReader payload) {
        return new JsonToRespTranslator(mapping, payload, limits, scratch);
    }

    /**
     * Translates a named command to Redis commands, executes them and responds.
     *
     * @param mustExist whether a null reply becomes the error KEY_NOT_FOUND
     */
    public void execute(RespCommandMapping mapping, CommandCall call, JsonObjectReader payload, boolean mustExist) {
        CommandSpec spec = CommandCatalogue.get(mapping.name());
        JsonToRespTranslator respTranslator = translate(mapping, payload);
        ResourceAccessFilter accessFilter = call.accessFilter();
        if (!accessFilter.allowsAllNames()) {
            respTranslator.keys().forEach(key -> accessFilter.require(scratch.set(key)));
        }
        if (spec.family() == CommandFamily.SCRIPT && routeScriptCommand(spec, call, respTranslator)) {
            return;
        }
        int resultStep = mapping.steps().size() - 1;
        // The result is the reply of the last step that is not optional.
        while (mapping.steps().get(resultStep).getFirst() instanceof RespCommandMapping.OptionalGroup) {
            resultStep--;
        }
        TranslatedRequest request = new TranslatedRequest(
                spec,
                respTranslator.steps(),
                resultStep,
                shardMaskOf(respTranslator.keys()),
                usesUnnamedKeys(spec),
                executor.currentReply(),
                ConnectionState.DEFAULT,
                idempotencySessionFor(spec));
        BiConsumer<ResultEncoder, RespReplyTree> writer = (out, value) -> {
            counts.count(mapping);
            if (value.isNull() && mustExist) {
                String key = JsonObjectReader.shorten(Objects.requireNonNullElse(payload.displayText("key"), ""));
                throw new SynapException(ErrorCode.KEY_NOT_FOUND, "no such key '" + key + "', or no such item in it");
            }
            if (value.isNull()) {
                call.markMiss();
            }
            new RespToJsonTranslator(out, mapping, respTranslator, scratch).write(value);
        };
        long waitMillis = spec.mayBlock() ? payload.integer(CommonCommandFields.WAIT_MS, 0) : 0;
        if (waitMillis > 0 && !accessor.isInTransaction()) {
            if (request.session() != null) {
                // Later requests of the session may legitimately execute before a blocking one.
                request.session().allowOvertaking();
            }
            call.poll(
                    Kind.KEY,
                    respTranslator.keys(),
                    waitMillis,
                    (out, isLastAttempt) -> pollOnce(request, out, isLastAttempt, writer));
        } else {
            executeAndRespond(request, call, writer);
        }
    }

    /** Returns true if the command concerns the script cache, and was started in all shard groups. */
    private boolean routeScriptCommand(CommandSpec spec, CommandCall call, JsonToRespTranslator command) {
        if (accessor.groups().otherGroups().isEmpty()) {
            return false;
        }
        // The group of the keys must look up a digest, because its cache can have scripts that this one lacks.
        accessor.requireShardsServed(shardMaskOf(command.keys()));
        List<byte[]> words = command.steps().getFirst();
        return switch (spec.name()) {
            case "script.load" ->
                ScriptCacheBroadcast.tryStart(executor, call, Arguments.none().bytes("script", words.getLast()));
            case "script.exists" ->
                ScriptCacheBroadcast.tryStart(
                        executor, call, Arguments.none().bytesList("hashes", words.subList(2, words.size())));
            default -> false;
        };
    }

    /** One attempt of a long poll. Returns false if the reply is null and the request keeps waiting. */
    private boolean pollOnce(
            TranslatedRequest request,
            ResultEncoder out,
            boolean isLastAttempt,
            BiConsumer<ResultEncoder, RespReplyTree> writer) {
        byte[] respReply;
        try {
            respReply = executeAtomically(request, isLastAttempt).resultNow();
        } catch (SynapException e) {
            if (e.code() != ErrorCode.CANCELLED) {
                throw e;
            }
            // Another attempt of this request was cancelled. This attempt was not, so it ends with a null reply, as on
            // a timeout.
            respReply = JsonToRespTranslator.ascii("_\r\n");
        }
        IdempotencySequencer session = request.session();
        // Respond on the last attempt, on a non-null reply (a RESP3 null starts with an underscore), or if the session
        // has already recorded the outcome.
        boolean shouldRespond =
                isLastAttempt || respReply[0] != '_' || (session != null && session.isOutcomeRecorded());
        if (shouldRespond) {
            writeResult(request, respReply, out, writer);
        }
        return shouldRespond;
    }

    void executePassThrough(CommandSpec passThroughCommand, CommandCall call) {
        List<byte[]> arguments = passThroughArguments(call.payload());
        CommandSpec spec = passThroughSpec(passThroughCommand, arguments);
        ConnectionState connection = connectionState(call.payload());
        boolean returnsRawResp = call.payload().has(CollectionDescriptors.RESP);
        if (!accessor.isInTransaction()) {
            executor.accessControl().check(spec, executor.currentReply());
            CommandExecutor.configureNoOpRecording(executor.currentReply(), spec);
        }
        if (runsOutsideShards(spec)) {
            // The session cannot deduplicate this command, so at least reject its delayed earlier attempts.
            executor.fenceEarlierAttempts();
        }
        TranslatedRequest request = new TranslatedRequest(
                passThroughCommand,
                List.of(arguments),
                0,
                shardMaskOf(commandBridge().keys(arguments)),
                usesUnnamedKeys(spec),
                executor.currentReply(),
                connection,
                runsOutsideShards(spec) ? null : idempotencySessionFor(passThroughCommand));
        executeAndRespond(request, call, (out, value) -> {
            // A script may return the errors that it has caught.
            if (spec.family() != CommandFamily.SCRIPT) {
                reportRefusedItems(call, value);
            }
            out.beginObject().name("result");
            if (returnsRawResp) {
                ValueJsonCodec.writeValue(out, replyBuffer.address(), replyBuffer.length());
            } else {
                RespToJsonTranslator.writeAny(out, value);
            }
            out.endObject();
        });
    }

    /** A command on a batch, such as QACK, replies with an error for each element that has failed. */
    private static void reportRefusedItems(CommandCall call, RespReplyTree reply) {
        for (int i = 0; i < reply.elements().size(); i++) {
            if (reply.at(i).isError()) {
                call.onItemRefused(i, reply.at(i).error());
            }
        }
    }

    /** @throws SynapException if the database or the version of RESP does not exist */
    private static ConnectionState connectionState(JsonObjectReader payload) {
        long version = payload.integer(CollectionDescriptors.RESP, 3);
        if (!CollectionDescriptors.RESP.isInRange(version)) {
            throw JsonObjectReader.invalid("'resp' must be 2 or 3");
        }
        return new ConnectionState(DatabaseParameter.of(payload), version == 3);
    }

    void flushScripts(CommandCall call) {
        if (ScriptCacheBroadcast.tryStart(executor, call, Arguments.none())) {
            return;
        }
        int cached = commandBridge().cachedScripts();
        var _ = runScriptSubcommand("FLUSH");
        call.out().beginObject().name("cleared").number(cached).endObject();
    }

    void killScript(CommandCall call) {
        boolean terminated = runScriptSubcommand("KILL");
        if (!ScriptCacheBroadcast.tryKillInOtherGroups(executor, call, terminated)) {
            call.out().beginObject().name("terminated").flag(terminated).endObject();
        }
    }

    /** Runs a SCRIPT subcommand. Returns false on NOTBUSY, which means that no script is running. */
    private boolean runScriptSubcommand(String subcommand) {
        List<byte[]> arguments = List.of(JsonToRespTranslator.ascii("SCRIPT"), JsonToRespTranslator.ascii(subcommand));
        RespReplyTree value = RespReplyTree.read(replyBuffer
                .set(commandBridge().execute(arguments, executor.currentReply()).resultNow())
                .address());
        if (value.isError() && !value.text().startsWith("NOTBUSY")) {
            throw value.error();
        }
        return !value.isError();
    }

    private List<byte[]> passThroughArguments(JsonObjectReader payload) {
        List<byte[]> arguments = new ArrayList<>();
        payload.array(CollectionDescriptors.ARGS, limits.batchMax())
                .forEach(argument -> arguments.add(JsonArgumentParser.parseValue(argument, scratch)));
        return arguments;
    }

    /**
     * Returns the descriptor of the carried Redis command.
     *
     * @throws SynapException if that command is unknown or cannot be passed through
     */
    private static CommandSpec passThroughSpec(CommandSpec passThroughCommand, List<byte[]> arguments) {
        String name = arguments.isEmpty() ? "" : new String(arguments.getFirst(), StandardCharsets.UTF_8);
        CommandSpec spec = CommandCatalogue.ofRedis(name.toUpperCase(Locale.ROOT));
        if (spec == null) {
            throw new SynapException(
                    ErrorCode.UNKNOWN_COMMAND, "unknown command '" + JsonObjectReader.shorten(name) + "'");
        }
        boolean isDataCommand = spec.domain() != PermissionDomain.ADMIN && spec.family() != CommandFamily.PUBSUB;
        if (!isDataCommand && !STATELESS.contains(spec.redisName())) {
            throw new SynapException(
                    ErrorCode.NOT_SUPPORTED,
                    "'" + passThroughCommand.name() + "' executes commands on data, not " + spec.redisName());
        }
        if (spec.mayWrite() && !passThroughCommand.writes()) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, spec.redisName() + " can write; use redis.call");
        }
        return spec;
    }

    /** Returns the shards of the names as a mask; bit i is shard i. */
    private long shardMaskOf(List<byte[]> names) {
        long shards = 0;
        for (byte[] name : names) {
            shards |= CommandShards.maskOf(scratch.set(name));
        }
        return shards;
    }

    private void executeAndRespond(
            TranslatedRequest request, CommandCall call, BiConsumer<ResultEncoder, RespReplyTree> writer) {
        CompletableFuture<byte[]> respReply = request.steps().size() > 1 || request.session() != null
                ? executeAtomically(request, /* isLastAttempt= */ true)
                : commandBridge()
                        .execute(
                                request.steps().getFirst(),
                                request.client(),
                                request.connection(),
                                this::checkReplyFits);
        if (respReply.isDone()) {
            writeResult(request, respReply.resultNow(), call.out(), writer);
            return;
        }
        // Later commands of the connection wait for an unfinished write. Scripts are exempt, so that the client can
        // still send SCRIPT KILL. A script in an idempotency session is not exempt: it is suspended only after it has
        // written, and then it cannot be killed anyway.
        if (request.spec().writes() && (request.spec().family() != CommandFamily.SCRIPT || request.session() != null)) {
            call.holdLaterCommands();
        }
        call.await(respReply, completedReply -> {
            // Other requests have used the accessor in the meantime, so the log position that this reply depends on is
            // lost. Wait for the writes of all shards instead.
            accessor.holdReplyForAllShards();
            writeResult(request, completedReply, call.out(), writer);
        });
    }

    private @Nullable IdempotencySequencer idempotencySessionFor(CommandSpec spec) {
        return spec.writes() && !accessor.isInTransaction()
                ? executor.currentReply().session()
                : null;
    }

    /**
     * Whether a command is executed outside the shards and by another thread, so that no shard transaction can contain
     * it.
     */
    private static boolean runsOutsideShards(CommandSpec spec) {
        return spec.redisName().equals("FUNCTION");
    }

    /** Whether a command can need shards that its arguments do not name: a script, SORT, or a command on all keys. */
    private static boolean usesUnnamedKeys(CommandSpec spec) {
        return spec.family() == CommandFamily.SCRIPT
                || spec.redisName().startsWith("SORT")
                || (spec.domain() == PermissionDomain.KV
                        && spec.resourceArguments().isEmpty()
                        && !spec.keys().hasKeys());
    }

    /** Whether a reply is a transient error. The client retries after such an error with the same sequence number. */
    private boolean isTemporaryError(byte[] respReply) {
        return respReply[0] == '-'
                && RespReplyTree.read(replyBuffer.set(respReply).address())
                        .error()
                        .code()
                        .retryIsSafe();
    }

    /**
     * Executes the steps as one shard transaction, and at most once within a session. The returned future is already
     * complete unless a script was suspended.
     *
     * @param isLastAttempt false if the request keeps waiting after a null reply
     */
    private CompletableFuture<byte[]> executeAtomically(TranslatedRequest request, boolean isLastAttempt) {
        long bytes = IdempotentRequestExecutor.LOG_BYTES;
        for (List<byte[]> step : request.steps()) {
            bytes += step.stream()
                    .mapToLong(argument -> argument.length + (long) ARGUMENT_LOG_BYTES)
                    .sum();
        }
        if (!accessor.hasLogSpace(bytes)) {
            throw new WalFullException();
        }
        // Only a final reply is stored for retries: neither a null after which the request keeps waiting, nor a
        // transient error.
        Predicate<byte[]> isFinalReply =
                respReply -> (isLastAttempt || respReply[0] != '_') && !isTemporaryError(respReply);
        List<CompletableFuture<byte[]>> replies = new ArrayList<>();
        byte[] result = idempotentExecutor.executeOnce(
                request.session(),
                request.spec().name(),
                request.shards(),
                request.mayNeedMoreShards(),
                isFinalReply,
                () -> {
                    accessor.transaction()
                            .setSuspensionAllowed(
                                    request.session() != null && request.steps().size() == 1);
                    for (List<byte[]> step : request.steps()) {
                        replies.add(commandBridge()
                                .execute(step, request.client(), request.connection(), this::checkReplyFits));
                        if (!replies.getLast().isDone()) {
                            // The script is suspended. This placeholder is not used, because the pending future is
                            // returned below.
                            return new byte[0];
                        }
                        if (replies.getLast().resultNow()[0] == '-') {
                            return replies.getLast().resultNow();
                        }
                    }
                    return replies.get(request.resultStep()).resultNow();
                });
        return replies.isEmpty() || replies.getLast().isDone()
                ? CompletableFuture.completedFuture(result)
                : replies.getLast();
    }

    /**
     * Throws if a reply would exceed the heap budget or the parser's limits. The trial reservation and the scratch
     * memory are released at once.
     */
    private void checkReplyFits(byte[] respReply) {
        RequestHeapBudget.GLOBAL.release(reserveHeap(respReply, /* isWriteResult= */ false));
        try {
            var _ = RespReplyTree.read(replyBuffer.set(respReply).address());
        } finally {
            var _ = replyBuffer.reserve(0);
        }
    }

    /**
     * Reserves the heap for converting a reply, and returns the reserved bytes. The result of a write is converted even
     * if the budget is exhausted.
     */
    private long reserveHeap(byte[] respReply, boolean isWriteResult) {
        RequestHeapBudget budget = RequestHeapBudget.GLOBAL;
        long heap = respReply.length <= RedisCommandBridge.UNCOUNTED_BYTES ? 0 : estimateConversionHeapBytes(respReply);
        if (heap > budget.bytesMax()) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        if (heap == 0 || budget.tryReserveMore(heap)) {
            return heap;
        }
        if (isWriteResult) {
            return 0;
        }
        throw budget.overloadedError();
    }

    private void writeResult(
            TranslatedRequest request,
            byte[] respReply,
            ResultEncoder out,
            BiConsumer<ResultEncoder, RespReplyTree> writer) {
        long heap = 0;
        try {
            heap = reserveHeap(respReply, request.spec().writes());
            RespReplyTree value = RespReplyTree.read(replyBuffer.set(respReply).address());
            if (value.isError()) {
                throw value.error();
            }
            writer.accept(out, value);
        } catch (SynapException e) {
            throw e.code() == ErrorCode.REPLY_TOO_LARGE ? asResultLostIfWrite(request, e) : e;
        } finally {
            RequestHeapBudget.GLOBAL.release(heap);
            var _ = replyBuffer.reserve(0);
        }
    }

    /**
     * Estimates a reply's peak heap use while it is written and sent. Returns more than the whole budget if the result
     * would be too long.
     */
    private long estimateConversionHeapBytes(byte[] respReply) {
        long escaped = 0;
        for (byte octet : respReply) {
            // In JSON a control character takes six bytes. Quotes, backslashes and non-ASCII bytes count as two.
            escaped += octet >= 0 && octet < ' '
                    ? JsonResultEncoder.ESCAPED_BYTES_MAX
                    : octet < 0 || octet == '"' || octet == '\\' ? 2 : 1;
        }
        // The JSON encoder reserves space for worst-case escaping, and its output is copied once more for the socket.
        long heap = (2L + JsonResultEncoder.ESCAPED_BYTES_MAX) * respReply.length + 2 * escaped;
        return escaped > limits.replyBytesMax() ? RequestHeapBudget.GLOBAL.bytesMax() + 1 : heap;
    }

    /** Rewrites the error of a write, which must not suggest that nothing was applied. */
    private static SynapException asResultLostIfWrite(TranslatedRequest request, SynapException reason) {
        return request.spec().writes() ? RedisCommandBridge.resultLost(reason) : reason;
    }
}
