package io.synap.server.core.dispatch;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.BinaryNameEscaper;
import io.synap.server.core.command.CommandCatalogue;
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

/** Applies namespace rules, and calls the hooks that they require. Confined to one event loop. */
public final class HookNamespaceAuthorizer implements NamespaceAuthorizer {
    /** The calls of one command are made one after the other. */
    private static final int CALLS_MAX = 100;

    private static final List<String> START = List.of("from", "time", "cursor", "epoch", "offset", "from_offset");
    private static final Pattern FROM = Pattern.compile("first|last|next|\\d{1,18}(-\\d{1,18})?");
    private static final Pattern WILDCARD = Pattern.compile("(^|\\.)[*>#]($|\\.)");

    private final CommandExecutor loop;
    private final HookClient hookClient;
    private final NamespaceResolver namespaces;
    private final NativeByteString channel = new NativeByteString();

    public HookNamespaceAuthorizer(CommandExecutor loop, HookClient hookClient) {
        this.loop = loop;
        this.hookClient = hookClient;
        this.namespaces = hookClient.settings().namespaces();
    }

    HookClient hookClient() {
        return hookClient;
    }

    /**
     * Returns if the backend has allowed the connection of a reply, or is not asked. Otherwise the handler ends as it does in the
     * methods of {@link NamespaceAuthorizer}.
     */
    public static void connect(PendingReply reply, HookSession hookSession) {
        if (hookSession.isDue(reply.who().identity())) {
            throw new HandlerSuspendedException(hookSession.connect(reply.who()), false);
        }
    }

    @Override
    public NamespacePolicy read(CommandCall call, NativeByteString room) {
        call.allowed().unguarded().require(room);
        Namespace namespace = namespaces.of(room.address(), room.length());
        HookSession hookSession = loop.current().hookSession();
        JsonNode info = hookSession == null ? null : hookSession.info();
        if (namespace == null) {
            return new NamespacePolicy(Namespace.Presence.ALLOWED, info, null);
        }
        EffectivePermissions rights = call.identity().rights();
        boolean isUnseen = namespace.presence() == Namespace.Presence.AUTOMATIC
                && rights.allow(PermissionDomain.STREAM, Permission.ADMIN, room.address(), room.length())
                && call.identity().hasAccount();
        Namespace.Presence presence = isUnseen ? Namespace.Presence.ALLOWED : namespace.presence();
        if (call.allowed().contains(room)) {
            return new NamespacePolicy(presence, info, null);
        }
        JsonObjectReader answer = hookResponses(
                        HookType.SUBSCRIBE, HookNamespaceAuthorizer::readPolicy, () -> List.of(aboutRoom(call, room)))
                .getFirst();
        String from = answer.has("from") ? answer.any("from").asText() : null;
        String command = loop.current().commandName();
        if (from != null && command.startsWith("stream.") && !command.equals("stream.subscribe")) {
            throw new SynapException(
                    ErrorCode.HOOK_REFUSED, "the backend has set the start, so only stream.subscribe reads this room");
        }
        return new NamespacePolicy(presence, answer.has("info") ? answer.any("info") : info, from);
    }

    private ObjectNode aboutRoom(CommandCall call, NativeByteString room) {
        ensureServed(room);
        ObjectNode hookRequest = hookRequest(call, HookType.SUBSCRIBE, PermissionDomain.STREAM, room);
        ObjectNode start = hookRequest.putObject("start");
        JsonObjectReader given = call.arguments().fields();
        START.stream().filter(given::has).forEach(name -> start.set(name, given.any(name)));
        return hookRequest;
    }

    private static JsonObjectReader readPolicy(JsonObjectReader answer) {
        var _ = HookSession.info(answer.only(Set.of("info", "from")));
        if (answer.has("from") && !FROM.matcher(answer.any("from").asText()).matches()) {
            throw JsonObjectReader.invalid("'from' must be first, last, next, an offset or a stream id");
        }
        return answer;
    }

    @Override
    public void listen(CommandCall call, List<String> channels) {
        List<String> guarded = new ArrayList<>();
        for (String each : channels) {
            byte[] name = each.getBytes(StandardCharsets.UTF_8);
            if (WILDCARD.matcher(each).find()) {
                call.allowed().requirePattern(name);
                continue;
            }
            call.allowed().unguarded().requirePattern(name);
            if (!call.allowed().contains(channel.set(name))) {
                guarded.add(each);
            }
        }
        if (!guarded.isEmpty()) {
            var _ = hookResponses(
                    HookType.SUBSCRIBE,
                    HookNamespaceAuthorizer::readPolicy,
                    () -> guarded.stream()
                            .distinct()
                            .map(each ->
                                    hookRequest(call, HookType.SUBSCRIBE, PermissionDomain.PUBSUB, channel.set(each)))
                            .toList());
        }
    }

    @Override
    public JsonObjectReader publish(CommandCall call, NativeByteString name, Predicate<JsonObjectReader> isBatch) {
        call.allowed().unguarded().require(name);
        if (call.allowed().contains(name)) {
            return call.payload();
        }
        PendingReply reply = loop.current();
        PermissionDomain domain = CommandCatalogue.get(reply.commandName()).domain();
        Namespace namespace = Objects.requireNonNull(namespaces.of(name.address(), name.length()));
        if (reply.hookResponses == null) {
            ensurePublisher(reply, namespace, domain, name);
        }
        JsonObjectReader payload = call.payload();
        if (!namespace.publishHook()) {
            return payload;
        }
        boolean several = isBatch.test(payload);
        List<PublishHookMessage> messages = PublishHookMessage.of(payload, several, domain, CALLS_MAX);
        List<JsonObjectReader> answers = hookResponses(
                HookType.PUBLISH,
                answer -> answer.only(Set.of("data")),
                () -> messages.stream()
                        .map(each -> each.describe(hookRequest(call, HookType.PUBLISH, domain, name)))
                        .toList());
        ObjectNode batch = JsonNodeFactory.instance.objectNode();
        for (int i = 0; i < messages.size(); i++) {
            batch.withArray("events").add(messages.get(i).with(answers.get(i).find("data")));
        }
        return JsonObjectReader.of(several ? batch : batch.path("events").path(0));
    }

    private void ensurePublisher(
            PendingReply reply, Namespace namespace, PermissionDomain domain, NativeByteString name) {
        if (namespace.publishers() == Namespace.Publishers.BACKENDS) {
            throw refusal(namespace, "only backends publish");
        }
        if (domain == PermissionDomain.STREAM) {
            ensureServed(name);
        }
        if (namespace.publishers() == Namespace.Publishers.SUBSCRIBERS && !reply.follows(domain, name.toArray())) {
            throw refusal(namespace, "a client publishes only on a connection that is subscribed to the name");
        }
    }

    private static SynapException refusal(Namespace namespace, String rule) {
        return new SynapException(ErrorCode.NO_PERMISSION, "in the namespace " + namespace.prefix() + " " + rule);
    }

    /** Only the group that serves the room calls the backend. */
    private void ensureServed(NativeByteString room) {
        loop.access().ensureServed(1L << HashSlots.shardOf(room.address(), room.length()));
    }

    private ObjectNode hookRequest(CommandCall call, HookType hook, PermissionDomain domain, NativeByteString name) {
        PendingReply reply = loop.current();
        HookSession hookSession = reply.hookSession();
        if (hookSession == null) {
            hookSession = HookSession.of(hookClient, "http", call.clientAddress(), call::requestHeaders);
            reply.hookSession(hookSession);
        }
        return hookSession
                .newHookRequest(hook, call.identity().user())
                .put("command", reply.commandName())
                .put(domain == PermissionDomain.STREAM ? "room" : "channel", BinaryNameEscaper.of(name.toArray()));
    }

    /** The hook responses for the current command. The first call aborts the handler, which is retried with them. */
    private List<JsonObjectReader> hookResponses(
            HookType hook, Function<JsonObjectReader, JsonObjectReader> reading, Supplier<List<ObjectNode>> questions) {
        PendingReply reply = loop.current();
        CompletableFuture<List<JsonObjectReader>> all = reply.hookResponses;
        if (all != null) {
            try {
                return all.join();
            } catch (CompletionException refused) {
                throw refused.getCause() instanceof SynapException reason ? reason : refused;
            }
        }
        List<ObjectNode> asked = questions.get();
        if (asked.size() > CALLS_MAX) {
            throw JsonObjectReader.invalid("a command has at most " + CALLS_MAX + " names that the backend must allow");
        }
        all = CompletableFuture.completedFuture(new ArrayList<>());
        for (ObjectNode hookRequest : asked) {
            all = all.thenCompose(
                    before -> hookClient.authorize(hook, hookRequest, reading).thenApply(answer -> {
                        before.add(answer);
                        return before;
                    }));
        }
        reply.hookResponses = all;
        // The backend may have stored a message that it has allowed.
        throw new HandlerSuspendedException(all, hook == HookType.PUBLISH);
    }
}
