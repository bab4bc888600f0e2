package io.synap.server.call;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.NameText;
import io.synap.server.command.CommandCatalogue;
import io.synap.server.hook.Backend;
import io.synap.server.hook.Hook;
import io.synap.server.hook.Visit;
import io.synap.server.security.Domain;
import io.synap.server.security.Namespace;
import io.synap.server.security.Namespaces;
import io.synap.server.security.Permission;
import io.synap.server.security.Rights;
import io.synap.server.value.Fields;
import io.synap.server.value.NativeText;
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
public final class NamespaceDoor implements Door {
    /** The calls of one command are made one after the other. */
    private static final int CALLS_MAX = 100;

    private static final List<String> START = List.of("from", "time", "cursor", "epoch", "offset", "from_offset");
    private static final Pattern FROM = Pattern.compile("first|last|next|\\d{1,18}(-\\d{1,18})?");
    private static final Pattern WILDCARD = Pattern.compile("(^|\\.)[*>#]($|\\.)");

    private final CommandLoop loop;
    private final Backend backend;
    private final Namespaces namespaces;
    private final NativeText channel = new NativeText();

    public NamespaceDoor(CommandLoop loop, Backend backend) {
        this.loop = loop;
        this.backend = backend;
        this.namespaces = backend.settings().namespaces();
    }

    Backend backend() {
        return backend;
    }

    /**
     * Returns if the backend has allowed the connection of a reply, or is not asked. Otherwise the handler ends as it does in the
     * methods of {@link Door}.
     */
    public static void connect(PendingReply reply, Visit visit) {
        if (visit.isDue(reply.who().identity())) {
            throw new BackendAsked(visit.connect(reply.who()), false);
        }
    }

    @Override
    public Terms read(CommandCall call, NativeText room) {
        call.allowed().unguarded().require(room);
        Namespace namespace = namespaces.of(room.address(), room.length());
        Visit visit = loop.current().visit();
        JsonNode info = visit == null ? null : visit.info();
        if (namespace == null) {
            return new Terms(Namespace.Presence.ALLOWED, info, null);
        }
        Rights rights = call.identity().rights();
        boolean isUnseen = namespace.presence() == Namespace.Presence.AUTOMATIC
                && rights.allow(Domain.STREAM, Permission.ADMIN, room.address(), room.length())
                && call.identity().hasAccount();
        Namespace.Presence presence = isUnseen ? Namespace.Presence.ALLOWED : namespace.presence();
        if (call.allowed().contains(room)) {
            return new Terms(presence, info, null);
        }
        Fields answer = answers(Hook.SUBSCRIBE, NamespaceDoor::readTerms, () -> List.of(aboutRoom(call, room)))
                .getFirst();
        String from = answer.has("from") ? answer.any("from").asText() : null;
        String command = loop.current().commandName();
        if (from != null && command.startsWith("stream.") && !command.equals("stream.subscribe")) {
            throw new SynapException(
                    ErrorCode.HOOK_REFUSED, "the backend has set the start, so only stream.subscribe reads this room");
        }
        return new Terms(presence, answer.has("info") ? answer.any("info") : info, from);
    }

    private ObjectNode aboutRoom(CommandCall call, NativeText room) {
        ensureServed(room);
        ObjectNode question = question(call, Hook.SUBSCRIBE, Domain.STREAM, room);
        ObjectNode start = question.putObject("start");
        Fields given = call.arguments().fields();
        START.stream().filter(given::has).forEach(name -> start.set(name, given.any(name)));
        return question;
    }

    private static Fields readTerms(Fields answer) {
        var _ = Visit.info(answer.only(Set.of("info", "from")));
        if (answer.has("from") && !FROM.matcher(answer.any("from").asText()).matches()) {
            throw Fields.invalid("'from' must be first, last, next, an offset or a stream id");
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
            var _ = answers(
                    Hook.SUBSCRIBE,
                    NamespaceDoor::readTerms,
                    () -> guarded.stream()
                            .distinct()
                            .map(each -> question(call, Hook.SUBSCRIBE, Domain.PUBSUB, channel.set(each)))
                            .toList());
        }
    }

    @Override
    public Fields publish(CommandCall call, NativeText name, Predicate<Fields> isBatch) {
        call.allowed().unguarded().require(name);
        if (call.allowed().contains(name)) {
            return call.payload();
        }
        PendingReply reply = loop.current();
        Domain domain = CommandCatalogue.get(reply.commandName()).domain();
        Namespace namespace = Objects.requireNonNull(namespaces.of(name.address(), name.length()));
        if (reply.answers == null) {
            ensurePublisher(reply, namespace, domain, name);
        }
        Fields payload = call.payload();
        if (!namespace.publishHook()) {
            return payload;
        }
        boolean several = isBatch.test(payload);
        List<Publication> messages = Publication.of(payload, several, domain, CALLS_MAX);
        List<Fields> answers = answers(
                Hook.PUBLISH,
                answer -> answer.only(Set.of("data")),
                () -> messages.stream()
                        .map(each -> each.describe(question(call, Hook.PUBLISH, domain, name)))
                        .toList());
        ObjectNode batch = JsonNodeFactory.instance.objectNode();
        for (int i = 0; i < messages.size(); i++) {
            batch.withArray("events").add(messages.get(i).with(answers.get(i).find("data")));
        }
        return Fields.of(several ? batch : batch.path("events").path(0));
    }

    private void ensurePublisher(PendingReply reply, Namespace namespace, Domain domain, NativeText name) {
        if (namespace.publishers() == Namespace.Publishers.BACKENDS) {
            throw refusal(namespace, "only backends publish");
        }
        if (domain == Domain.STREAM) {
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
    private void ensureServed(NativeText room) {
        loop.access().ensureServed(1L << Slots.shardOf(room.address(), room.length()));
    }

    private ObjectNode question(CommandCall call, Hook hook, Domain domain, NativeText name) {
        PendingReply reply = loop.current();
        Visit visit = reply.visit();
        if (visit == null) {
            visit = Visit.of(backend, "http", call.clientAddress(), call::requestHeaders);
            reply.visit(visit);
        }
        return visit.question(hook, call.identity().user())
                .put("command", reply.commandName())
                .put(domain == Domain.STREAM ? "room" : "channel", NameText.of(name.toArray()));
    }

    /** The hook responses for the current command. The first call aborts the handler, which is retried with them. */
    private List<Fields> answers(Hook hook, Function<Fields, Fields> reading, Supplier<List<ObjectNode>> questions) {
        PendingReply reply = loop.current();
        CompletableFuture<List<Fields>> all = reply.answers;
        if (all != null) {
            try {
                return all.join();
            } catch (CompletionException refused) {
                throw refused.getCause() instanceof SynapException reason ? reason : refused;
            }
        }
        List<ObjectNode> asked = questions.get();
        if (asked.size() > CALLS_MAX) {
            throw Fields.invalid("a command has at most " + CALLS_MAX + " names that the backend must allow");
        }
        all = CompletableFuture.completedFuture(new ArrayList<>());
        for (ObjectNode question : asked) {
            all = all.thenCompose(before -> backend.ask(hook, question, reading).thenApply(answer -> {
                before.add(answer);
                return before;
            }));
        }
        reply.answers = all;
        // The backend may have stored a message that it has allowed.
        throw new BackendAsked(all, hook == Hook.PUBLISH);
    }
}
