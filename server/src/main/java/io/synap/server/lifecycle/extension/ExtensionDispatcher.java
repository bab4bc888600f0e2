package io.synap.server.lifecycle.extension;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LogAnalysisDescriptors;
import io.synap.logs.descriptor.LogSearchDescriptors;
import io.synap.monitoring.descriptor.RequestMetricDescriptors;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.data.completion.CompletionEventPublisher;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Validates the commands of extensions on one event loop, and submits them to the {@link ExtensionHost}. Confined to that loop.
 */
public final class ExtensionDispatcher {
    private static final String PROJECT = "project";

    /** The estimated heap overhead of one JSON node. */
    private static final int JSON_NODE_BYTES = 64;

    private static final Set<CommandSpec> SUBSCRIPTIONS = Set.of(
            LogSearchDescriptors.SUBSCRIBE,
            LogSearchDescriptors.UNSUBSCRIBE,
            LogAnalysisDescriptors.SUBSCRIBE_ANALYSES,
            RequestMetricDescriptors.SUBSCRIBE);

    private final ExtensionHost host;
    private final CompletionEventPublisher.CompletionListener completionListener;
    private final ShardAccessor access;
    private final CommandLimits limits;
    private final PerConnectionSequencer sequencer = new PerConnectionSequencer();

    /** A request's headers and body. The body is opened when the request is accepted. */
    public record Content(Map<String, String> headers, Supplier<InputStream> body) {
        static final Content NONE = new Content(Map.of(), InputStream::nullInputStream);
    }

    /** Registers the commands that clients can call by name, as opposed to only through a REST route. */
    public ExtensionDispatcher(
            ExtensionHost host,
            CompletionEventPublisher.CompletionListener completionListener,
            ShardAccessor access,
            CommandLimits limits,
            CommandRegistry commands) {
        this.host = host;
        this.completionListener = completionListener;
        this.access = access;
        this.limits = limits;
        for (CommandSpec command : ExtensionRegistry.commands()) {
            // Subscriptions have their handlers on the event loop.
            if (command.isCallableByName() && !SUBSCRIPTIONS.contains(command)) {
                commands.add(command, call -> executeNamed(command, call));
            }
        }
    }

    private void executeNamed(CommandSpec command, CommandCall call) {
        ObjectNode arguments = copy(call.payload(), command.argumentSchema());
        if (call.out().isBinary()) {
            Function<ExtensionReply, Object> toPlainValue =
                    reply -> SnakeCaseJson.MAPPER.convertValue(json(reply), Object.class);
            execute(
                    command,
                    call,
                    arguments,
                    Content.NONE,
                    toPlainValue,
                    value -> call.out().any(value));
        } else {
            execute(
                    command,
                    call,
                    arguments,
                    Content.NONE,
                    this::encodeJson,
                    json -> call.out().verbatim(json));
        }
    }

    /** Copies the fields that a command takes. */
    static ObjectNode copy(JsonObjectReader fields, FieldSchema schema) {
        ObjectNode arguments = JsonNodeFactory.instance.objectNode();
        for (String name : fields.names()) {
            if (schema.accepts(name)) {
                JsonNode value = fields.requireNode(name);
                arguments.set(name, value.isBinary() ? arguments.textNode(fields.text(name)) : value);
            }
        }
        return arguments;
    }

    private static JsonNode json(ExtensionReply reply) {
        return switch (reply) {
            case ExtensionReply.Value value -> value.json();
            case ExtensionReply.Bytes _, ExtensionReply.Stream _ ->
                throw new IllegalStateException("a named command must answer with JSON");
        };
    }

    /**
     * Encodes a reply as JSON text. May be called from any thread.
     *
     * @throws SynapException REPLY_TOO_LARGE
     */
    public byte[] encodeJson(ExtensionReply reply) {
        byte[] text = SnakeCaseJson.write(json(reply));
        if (text.length > limits.replyBytesMax()) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
        return text;
    }

    /**
     * Executes a command and responds when its handler has finished.
     *
     * @param encode runs on the handler's thread
     * @param respond runs on the event loop
     */
    public <T> void execute(
            CommandSpec command,
            CommandCall call,
            ObjectNode arguments,
            Content content,
            Function<ExtensionReply, T> encode,
            Consumer<T> respond) {
        host.ensureEnabled(command);
        ExtensionCaller caller = caller(command, call, arguments);
        // Throws unless this node serves the shard with the extensions' data. The argument is a bit mask of shards.
        access.requireShardsServed(1L << ExtensionHost.EXTENSION_SHARD);
        InputStream body = content.body().get();
        ExtensionHeapReservation heap = host.newHeapReservation();
        // Reserve heap for the body of a write. Push connections such as WebSockets are exempt, because they have flow
        // control.
        if (command.permission() == Permission.WRITE && !call.supportsPush()) {
            heap.admit(heapBytes(arguments)
                    + (body instanceof ByteArrayInputStream bufferedBody ? bufferedBody.available() : 0));
        }
        ExtensionRequest request = new ExtensionRequest(arguments, content.headers(), body, caller, heap);
        ExtensionCall<T> running = new ExtensionCall<>(
                request, caller.effects(), heap, call.revocationCheck(), encode, new CompletableFuture<>());
        runInOrder(command, call, () -> host.execute(command, running));
        call.await(running.result(), result -> {
            // The handler wrote through its own client. Count those writes as this call's, so that the reply meets its
            // durability requirement.
            if (command.writes()) {
                access.holdReplyForShardWrites(ExtensionHost.EXTENSION_SHARD);
            }
            respond.accept(result);
        });
        if (command.mayBlock() || command.has(RedisCommandFlag.NO_AUTH)) {
            call.onDisconnect(() -> caller.disconnected().set(true));
        }
    }

    /** Estimates the heap size of a JSON tree, including the text from which it was parsed. */
    private static long heapBytes(JsonNode json) {
        long bytes = JSON_NODE_BYTES + (json.isTextual() ? 2L * json.textValue().length() : 0);
        for (JsonNode child : json) {
            bytes += heapBytes(child);
        }
        return bytes;
    }

    /**
     * Returns whether a project is waiting for this command's thread pool without having any of its threads. May be
     * called from any thread.
     */
    public boolean isStarving(CommandSpec command) {
        return host.hasStarvedProject(command);
    }

    /**
     * Runs the commands of a WebSocket connection in order. A long-running command waits for earlier commands, but does
     * not block later commands.
     */
    private void runInOrder(CommandSpec command, CommandCall call, Supplier<CompletableFuture<?>> handler) {
        if (!call.supportsPush()) {
            var _ = handler.get();
        } else if (command.mayBlock()) {
            // A long-running command queues only a no-op, and starts outside the sequencer when that has run.
            var _ = sequencer
                    .submit(call.clientId(), () -> CompletableFuture.completedFuture(true))
                    .thenCompose(_ -> handler.get().thenApply(_ -> true));
        } else {
            var _ = sequencer.submit(call.clientId(), () -> handler.get().thenApply(_ -> true));
        }
    }

    /** Creates the caller, and checks its permission on the project if the request names one. */
    private ExtensionCaller caller(CommandSpec command, CommandCall call, ObjectNode arguments) {
        JsonNode project = arguments.path(PROJECT);
        if (arguments.hasNonNull(PROJECT) && !project.isTextual()) {
            throw JsonObjectReader.invalid("field 'project' must be a string");
        }
        boolean isPublic = command.has(RedisCommandFlag.NO_AUTH);
        // An export only reads, but its completion is reported too.
        boolean reportsCompletion = command.writes() || command.has(CommandTrait.STREAMS);
        OperationRequester requester =
                reportsCompletion && !isPublic ? call.checkedRequester() : OperationRequester.NOBODY;
        ExtensionCaller caller = new ExtensionCaller(
                call.identity(),
                call.clientAddress(),
                requester,
                project.asText(""),
                completionListener,
                host.audit(),
                access,
                // What a read stores, such as a cached answer, is no reason not to retry it.
                command.writes() ? call.effects() : RequestEffects.NONE,
                host.isOnMember(),
                new AtomicBoolean());
        if (project.isTextual() && !isPublic && command.domain() != PermissionDomain.ADMIN) {
            caller.require(command.permission(), project.textValue());
        }
        return caller;
    }
}
