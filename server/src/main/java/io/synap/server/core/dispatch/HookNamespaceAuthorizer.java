package io.synap.server.core.dispatch;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.hook.HookClient;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.hook.HookType;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.Namespace;
import io.synap.server.core.security.NamespaceResolver;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Authorizes reads, subscriptions and publishes in namespaces. Confined to one event loop.
 *
 * <p>A namespace is a name prefix of rooms (streams) and channels with access rules. A hook is a webhook call that asks
 * the application's backend to allow a request. A name is guarded if its namespace has a hook or a publisher rule.
 *
 * <p>Each check has two steps. First, the client's grants must cover the name, ignoring namespaces
 * ({@code unguarded()}). Second, if the client's normal access filter excludes the name, it is guarded, and the rule or
 * hook decides. A hook call suspends the command handler, which is restarted when the response arrives.
 */
public final class HookNamespaceAuthorizer implements NamespaceAuthorizer {
    /** The maximum number of hook calls per command. They are made sequentially. */
    private static final int HOOK_CALLS_MAX = 100;

    /** The arguments that select a start position; they are passed to the subscribe hook. */
    private static final List<String> START_FIELDS =
            List.of("from", "time", "cursor", "epoch", "offset", "from_offset");

    private static final Pattern START_POSITION = Pattern.compile("first|last|next|\\d{1,18}(-\\d{1,18})?");
    private static final Pattern WILDCARD = Pattern.compile("(^|\\.)[*>#]($|\\.)");

    private final CommandExecutor executor;
    private final HookClient hookClient;
    private final NamespaceResolver namespaces;

    /** A reusable buffer for channel names. */
    private final NativeByteString channelBuffer = new NativeByteString();

    public HookNamespaceAuthorizer(CommandExecutor executor, HookClient hookClient) {
        this.executor = executor;
        this.hookClient = hookClient;
        this.namespaces = hookClient.settings().namespaces();
    }

    HookClient hookClient() {
        return hookClient;
    }

    /**
     * Returns normally if the connect hook has allowed the connection or need not be called. Otherwise it suspends or
     * fails the handler, like the methods of {@link NamespaceAuthorizer}.
     */
    public static void authorizeConnect(PendingReply reply, HookSession hookSession) {
        if (hookSession.needsConnectHook(reply.authState().identity())) {
            throw new HandlerSuspendedException(
                    hookSession.connect(reply.authState()), /* survivesDisconnect= */ false);
        }
    }

    @Override
    public NamespacePolicy authorizeRead(CommandCall call, NativeByteString room) {
        call.accessFilter().unguarded().require(room);
        Namespace namespace = namespaces.of(room.address(), room.length());
        HookSession hookSession = executor.currentReply().hookSession();
        JsonNode presenceInfo = hookSession == null ? null : hookSession.info();
        // The policy consists of the presence mode (how readers join the room's list of online clients), the client
        // info shown in that list, and a start position imposed by the backend, or null.
        if (namespace == null) {
            return new NamespacePolicy(Namespace.Presence.ALLOWED, presenceInfo, null);
        }
        EffectivePermissions permissions = call.identity().permissions();
        // An administrator who reads a room is not added to its presence list automatically.
        boolean isHiddenAdmin = namespace.presence() == Namespace.Presence.AUTOMATIC
                && permissions.allows(PermissionDomain.STREAM, Permission.ADMIN, room.address(), room.length())
                && call.identity().hasAccount();
        Namespace.Presence presence = isHiddenAdmin ? Namespace.Presence.ALLOWED : namespace.presence();
        if (call.accessFilter().contains(room)) {
            return new NamespacePolicy(presence, presenceInfo, null);
        }
        JsonObjectReader response = hookResponsesOrSuspend(
                        HookType.SUBSCRIBE,
                        HookNamespaceAuthorizer::validateSubscribeResponse,
                        () -> List.of(roomSubscribeRequest(call, room)))
                .getFirst();
        String forcedStartPosition =
                response.has("from") ? response.requireNode("from").asText() : null;
        String command = executor.currentReply().commandName();
        if (forcedStartPosition != null && command.startsWith("stream.") && !command.equals("stream.subscribe")) {
            throw new SynapException(
                    ErrorCode.HOOK_REFUSED,
                    "the backend has set the start position, so only stream.subscribe reads this room");
        }
        return new NamespacePolicy(
                presence, response.has("info") ? response.requireNode("info") : presenceInfo, forcedStartPosition);
    }

    private ObjectNode roomSubscribeRequest(CommandCall call, NativeByteString room) {
        requireRoomServedLocally(room);
        ObjectNode hookRequest = buildHookRequest(call, HookType.SUBSCRIBE, PermissionDomain.STREAM, room);
        ObjectNode start = hookRequest.putObject("start");
        JsonObjectReader arguments = call.arguments().fields();
        START_FIELDS.stream().filter(arguments::has).forEach(name -> start.set(name, arguments.requireNode(name)));
        return hookRequest;
    }

    private static JsonObjectReader validateSubscribeResponse(JsonObjectReader response) {
        var _ = HookSession.readInfo(response.allowOnly(Set.of("info", "from")));
        if (response.has("from")
                && !START_POSITION
                        .matcher(response.requireNode("from").asText())
                        .matches()) {
            throw JsonObjectReader.invalid("'from' must be first, last, next, an offset or a stream id");
        }
        return response;
    }

    @Override
    public void authorizeSubscribe(CommandCall call, List<String> channels) {
        List<String> guardedChannels = new ArrayList<>();
        for (String channelName : channels) {
            byte[] name = channelName.getBytes(StandardCharsets.UTF_8);
            // A hook can allow only exact channel names, so a pattern needs permission for every name that it matches.
            if (WILDCARD.matcher(channelName).find()) {
                call.accessFilter().requirePattern(name);
                continue;
            }
            call.accessFilter().unguarded().requirePattern(name);
            if (!call.accessFilter().contains(channelBuffer.set(name))) {
                guardedChannels.add(channelName);
            }
        }
        if (!guardedChannels.isEmpty()) {
            var _ = hookResponsesOrSuspend(
                    HookType.SUBSCRIBE,
                    HookNamespaceAuthorizer::validateSubscribeResponse,
                    () -> guardedChannels.stream()
                            .distinct()
                            .map(channelName -> buildHookRequest(
                                    call, HookType.SUBSCRIBE, PermissionDomain.PUBSUB, channelBuffer.set(channelName)))
                            .toList());
        }
    }

    @Override
    public JsonObjectReader authorizePublish(
            CommandCall call, NativeByteString name, Predicate<JsonObjectReader> isBatch) {
        call.accessFilter().unguarded().require(name);
        if (call.accessFilter().contains(name)) {
            return call.payload();
        }
        PendingReply reply = executor.currentReply();
        PermissionDomain domain = CommandCatalogue.get(reply.commandName()).domain();
        Namespace namespace = Objects.requireNonNull(namespaces.of(name.address(), name.length()));
        // Check the publisher rule only on the handler's first run, not after the hook has responded.
        if (reply.hookResponses == null) {
            checkPublisherRule(reply, namespace, domain, name);
        }
        JsonObjectReader payload = call.payload();
        if (!namespace.publishHook()) {
            return payload;
        }
        boolean batched = isBatch.test(payload);
        List<PublishHookMessage> messages = PublishHookMessage.of(payload, batched, domain, HOOK_CALLS_MAX);
        List<JsonObjectReader> responses = hookResponsesOrSuspend(
                HookType.PUBLISH,
                response -> response.allowOnly(Set.of("data")),
                () -> messages.stream()
                        .map(message -> message.addTo(buildHookRequest(call, HookType.PUBLISH, domain, name)))
                        .toList());
        // Rebuild the payload, because the hook may have replaced the data of each message.
        ObjectNode batch = JsonNodeFactory.instance.objectNode();
        for (int i = 0; i < messages.size(); i++) {
            batch.withArray("events")
                    .add(messages.get(i).toPayload(responses.get(i).find("data")));
        }
        return JsonObjectReader.of(batched ? batch : batch.path("events").path(0));
    }

    private void checkPublisherRule(
            PendingReply reply, Namespace namespace, PermissionDomain domain, NativeByteString name) {
        if (namespace.publishers() == Namespace.Publishers.BACKENDS) {
            throw publisherRuleError(namespace, "only backends publish");
        }
        if (domain == PermissionDomain.STREAM) {
            requireRoomServedLocally(name);
        }
        if (namespace.publishers() == Namespace.Publishers.SUBSCRIBERS
                && !reply.isSubscribedTo(domain, name.toArray())) {
            throw publisherRuleError(
                    namespace, "a client publishes only on a connection that is subscribed to the name");
        }
    }

    private static SynapException publisherRuleError(Namespace namespace, String rule) {
        return new SynapException(ErrorCode.NO_PERMISSION, "in the namespace " + namespace.prefix() + " " + rule);
    }

    /** Throws unless this shard group serves the room, so that only one group calls the backend. */
    private void requireRoomServedLocally(NativeByteString room) {
        // The argument is a bit mask of shards.
        executor.access().requireShardsServed(CommandShards.maskOf(room));
    }

    private ObjectNode buildHookRequest(
            CommandCall call, HookType hook, PermissionDomain domain, NativeByteString name) {
        PendingReply reply = executor.currentReply();
        HookSession hookSession = reply.hookSession();
        if (hookSession == null) {
            hookSession = HookSession.of(hookClient, "http", call.clientAddress(), call::requestHeaders);
            reply.setHookSession(hookSession);
        }
        return hookSession
                .newHookRequest(hook, call.identity().user())
                .put("command", reply.commandName())
                .put(domain == PermissionDomain.STREAM ? "room" : "channel", BinaryNameEscaper.escape(name.toArray()));
    }

    /**
     * Returns the hook responses for the current command. On the handler's first run, it instead starts the hook calls
     * and throws to suspend the handler, which is restarted when they complete.
     */
    private List<JsonObjectReader> hookResponsesOrSuspend(
            HookType hook,
            Function<JsonObjectReader, JsonObjectReader> validator,
            Supplier<List<ObjectNode>> requestSupplier) {
        PendingReply reply = executor.currentReply();
        CompletableFuture<List<JsonObjectReader>> responses = reply.hookResponses;
        if (responses != null) {
            try {
                return responses.join();
            } catch (CompletionException e) {
                throw e.getCause() instanceof SynapException reason ? reason : e;
            }
        }
        List<ObjectNode> requests = requestSupplier.get();
        if (requests.size() > HOOK_CALLS_MAX) {
            throw JsonObjectReader.invalid(
                    "a command has at most " + HOOK_CALLS_MAX + " names that the backend must allow");
        }
        responses = CompletableFuture.completedFuture(new ArrayList<>());
        for (ObjectNode hookRequest : requests) {
            responses = responses.thenCompose(collected -> hookClient
                    .authorize(hook, hookRequest, validator)
                    .thenApply(response -> {
                        collected.add(response);
                        return collected;
                    }));
        }
        reply.hookResponses = responses;
        // A publish completes even if the client disconnects, because the backend may have stored the message that it
        // allowed.
        throw new HandlerSuspendedException(responses, hook == HookType.PUBLISH);
    }
}
