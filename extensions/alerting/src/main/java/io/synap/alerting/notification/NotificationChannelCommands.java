package io.synap.alerting.notification;

import static io.synap.alerting.descriptor.NotificationDescriptors.ATTEMPTS_MAX;
import static io.synap.alerting.descriptor.NotificationDescriptors.BACKOFF_MS;
import static io.synap.alerting.descriptor.NotificationDescriptors.HEADERS;
import static io.synap.alerting.descriptor.NotificationDescriptors.ROOM;
import static io.synap.alerting.descriptor.NotificationDescriptors.ROUTING_KEY;
import static io.synap.alerting.descriptor.NotificationDescriptors.SECRET;
import static io.synap.alerting.descriptor.NotificationDescriptors.TO;
import static io.synap.alerting.descriptor.NotificationDescriptors.TYPE;
import static io.synap.alerting.descriptor.NotificationDescriptors.URL;
import static io.synap.logs.descriptor.LogCommandFields.ID;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.alerting.descriptor.NotificationDescriptors;
import io.synap.client.queue.QueueStats;
import io.synap.client.room.RoomSettings;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.Grantor;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.http.WebhookSignature;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.regex.Pattern;

/** Creates, lists, changes and deletes the channels of a project. Thread-safe. */
final class NotificationChannelCommands {
    private static final int DEFAULT_ATTEMPTS_MAX = 12;
    private static final int DEFAULT_BACKOFF_MILLIS = 5_000;

    /** The maximum number of channels per project. */
    private static final int CHANNELS_PER_PROJECT_MAX = 20;

    /** The maximum number of channels across all projects. */
    private static final int ALL_CHANNELS_MAX = 1000;

    private static final int RECIPIENTS_MAX = 20;
    private static final int ROOM_RETAINED_EVENTS = 10_000;

    private static final int HEADERS_MAX = 16;
    private static final int HEADER_CHARS_MAX = 8192;

    /** Matches a header's name and value, joined by a newline. */
    private static final Pattern HEADER = Pattern.compile("[\\w-]{1,64}\n[ -~]*");

    private static final Pattern RESERVED_HEADER =
            Pattern.compile("host|connection|content-length|transfer-encoding|te|upgrade|expect|(proxy|webhook)-.*");
    private static final String REDACTED = "***";
    private static final String PAGERDUTY_URL = "https://events.pagerduty.com/v2/enqueue";

    /** The types of channel that take each argument. */
    private static final Map<String, List<String>> TYPES_BY_ARGUMENT = Map.of(
            "room",
            List.of(NotificationChannel.ROOM),
            "url",
            NotificationChannel.HTTP_TYPES,
            "headers",
            NotificationChannel.HTTP_TYPES,
            "secret",
            List.of(NotificationChannel.WEBHOOK),
            "routing_key",
            List.of(NotificationChannel.PAGERDUTY),
            "to",
            List.of(NotificationChannel.EMAIL));

    private static final ListQuerySchema<NotificationChannel> LIST_SCHEMA = ListQuerySchema.of(
                    "id", NotificationChannel::id)
            .text("type", NotificationChannel::type)
            .time("created_ms", NotificationChannel::createdMs)
            .searching("id");

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;
    private final NotificationDispatcher dispatcher;
    /** Returns the ids of the rules that use a channel, given the project and the channel id. */
    private final BiFunction<String, String, List<String>> rulesUsingChannel;

    NotificationChannelCommands(
            LogProjectStore store,
            NotificationDispatcher dispatcher,
            BiFunction<String, String, List<String>> rulesUsingChannel) {
        this.store = store;
        this.metadata = store.metadata();
        this.dispatcher = dispatcher;
        this.rulesUsingChannel = rulesUsingChannel;
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(NotificationDescriptors.CREATE_CHANNEL, request -> metadata.exclusively(() -> create(request)));
        handlers.add(NotificationDescriptors.LIST_CHANNELS, this::list);
        handlers.add(
                NotificationDescriptors.GET_CHANNEL,
                request -> ExtensionReply.of(ensureQueueAndDescribe(findChannel(request))));
        handlers.add(
                NotificationDescriptors.UPDATE_CHANNEL,
                request -> metadata.exclusively(() ->
                        ExtensionReply.of(ensureQueueAndDescribe(applyRequestAndSave(findChannel(request), request)))));
        handlers.add(
                NotificationDescriptors.DELETE_CHANNEL,
                request -> metadata.exclusively(() -> delete(findChannel(request))));
    }

    private NotificationChannel findChannel(ExtensionRequest request) {
        return dispatcher.find(request.project(), request.text(ID));
    }

    private ExtensionReply create(ExtensionRequest request) {
        String id = ResourceIds.checkId("channel", request.text(ID));
        AlertArgumentParser.checkCanCreate(
                metadata, NotificationChannel.KIND, request.project(), id, CHANNELS_PER_PROJECT_MAX, ALL_CHANNELS_MAX);
        String type = request.text(TYPE);
        if (TYPES_BY_ARGUMENT.values().stream().noneMatch(types -> types.contains(type))) {
            throw ExtensionRequest.invalid(
                    "type must be room, email, webhook, slack, discord, teams, pagerduty or alertmanager");
        }
        String secret =
                type.equals(NotificationChannel.WEBHOOK) && !request.has(SECRET) ? WebhookSignature.newSecret() : "";
        String url = type.equals(NotificationChannel.PAGERDUTY) ? PAGERDUTY_URL : "";
        long now = store.nowMillis();
        ObjectNode json = ensureQueueAndDescribe(applyRequestAndSave(
                new NotificationChannel(
                        request.project(),
                        id,
                        type,
                        "",
                        url,
                        secret,
                        List.of(),
                        DEFAULT_ATTEMPTS_MAX,
                        DEFAULT_BACKOFF_MILLIS,
                        now,
                        Map.of(),
                        Grantor.GUEST),
                request));
        return ExtensionReply.of(secret.isEmpty() ? json : json.put("secret", secret));
    }

    /**
     * Applies the request's settings to a channel, validates the result, and stores it. For a create request,
     * {@code previous} holds the defaults.
     */
    private NotificationChannel applyRequestAndSave(NotificationChannel previous, ExtensionRequest request) {
        TYPES_BY_ARGUMENT.forEach((argument, types) -> {
            if (request.arguments().hasNonNull(argument) && !types.contains(previous.type())) {
                throw ExtensionRequest.invalid(
                        argument + " is only for a channel of the type " + String.join(", ", types));
            }
        });
        NotificationChannel channel = new NotificationChannel(
                previous.project(),
                previous.id(),
                previous.type(),
                request.singleLineText(ROOM, previous.room()),
                request.has(URL) ? WebhookClient.parseUrl(request.text(URL)) : previous.url(),
                request.text(SECRET, request.text(ROUTING_KEY, previous.secret())),
                request.distinctTexts(TO, previous.to(), RECIPIENTS_MAX),
                (int) request.integer(ATTEMPTS_MAX, previous.attemptsMax()),
                request.integer(BACKOFF_MS, previous.backoffMs()),
                previous.createdMs(),
                request.has(HEADERS) ? parseHeaders(request.json(HEADERS), previous.headers()) : previous.headers(),
                request.caller().hasPermission(Permission.READ, previous.project())
                        ? request.caller().grantor()
                        : previous.grantor());
        if (channel.room().isEmpty() && channel.url().isEmpty() && channel.to().isEmpty()) {
            throw ExtensionRequest.invalid("a channel needs room, url or to, as its type says");
        }
        if (request.has(SECRET)) {
            // Decoding the key validates the secret's format.
            var _ = WebhookSignature.key(channel.secret());
        }
        if (!channel.hasSameReceiverAs(previous)) {
            // The receiver will get log text, so the caller needs read permission. This also applies to a channel that
            // was just created: a deleted rule that refers to its id can still send a resolution.
            request.caller().require(Permission.READ, channel.project());
        }
        checkCredentials(previous, channel, request);
        dispatcher.check(channel);
        if (request.has(ROOM)) {
            authorizeAndCreateRoom(request.caller(), channel.room());
        }
        dispatcher.save(channel);
        return channel;
    }

    /** Parses custom headers. A value that equals the redaction placeholder keeps the stored value. */
    private static Map<String, String> parseHeaders(JsonNode json, Map<String, String> previous) {
        if (!json.isObject() || json.size() > HEADERS_MAX || json.toString().length() > HEADER_CHARS_MAX) {
            throw ExtensionRequest.invalid("headers must be an object with at most " + HEADERS_MAX + " members and "
                    + HEADER_CHARS_MAX + " characters");
        }
        Map<String, String> headers = new TreeMap<>();
        json.forEachEntry((rawName, value) -> {
            String name = rawName.toLowerCase(Locale.ROOT);
            if (!value.isTextual()
                    || !HEADER.matcher(name + "\n" + value.asText()).matches()) {
                throw ExtensionRequest.invalid(
                        "headers must have names of letters, digits, - and _, and strings in printable ASCII");
            }
            if (RESERVED_HEADER.matcher(name).matches()) {
                throw ExtensionRequest.invalid("headers must not have " + name + ", which the server sets");
            }
            headers.put(
                    name,
                    value.asText().equals(REDACTED)
                            ? previous.getOrDefault(name, REDACTED)
                            : value.asText().strip());
        });
        return headers;
    }

    /**
     * Validates the routing key, and refuses a URL change that reuses stored credentials, which would leak them to the
     * other receiver.
     */
    private static void checkCredentials(
            NotificationChannel previous, NotificationChannel channel, ExtensionRequest request) {
        boolean isPagerDuty = channel.type().equals(NotificationChannel.PAGERDUTY);
        if (isPagerDuty && !channel.secret().matches("\\w{32}")) {
            throw ExtensionRequest.invalid("routing_key must be an integration key with 32 characters");
        }
        boolean keepsHeader = request.has(HEADERS)
                ? request.json(HEADERS)
                        .valueStream()
                        .anyMatch(value -> value.asText().equals(REDACTED))
                : !previous.headers().isEmpty();
        if (!previous.url().equals(channel.url()) && (keepsHeader || (isPagerDuty && !request.has(ROUTING_KEY)))) {
            throw ExtensionRequest.invalid(
                    (keepsHeader ? HEADERS : ROUTING_KEY) + " must be given again with another url");
        }
    }

    private void authorizeAndCreateRoom(ExtensionRequest.Caller caller, String room) {
        caller.requireTargetRoom(Permission.WRITE, room);
        RoomHandle target = new RoomHandle(store.client(), room);
        if (target.infoIfExists().isEmpty()) {
            caller.requireTargetRoom(Permission.CONFIGURE, room);
            target.getOrCreate(RoomSettings.unchanged().keepEvents(ROOM_RETAINED_EVENTS));
        }
    }

    private ExtensionReply list(ExtensionRequest request) {
        String project = store.projectId(request);
        return LIST_SCHEMA.query(
                request, metadata.list(NotificationChannel.KIND, project).stream(), this::ensureQueueAndDescribe);
    }

    private ExtensionReply delete(NotificationChannel channel) {
        List<String> rules = rulesUsingChannel.apply(channel.project(), channel.id());
        if (!rules.isEmpty()) {
            throw new SynapException(
                    ErrorCode.CHANNEL_REFUSED,
                    "the rule '" + rules.getFirst() + "' uses the channel; change or delete the rules first");
        }
        dispatcher.remove(channel);
        return ExtensionReply.deleted(channel.id());
    }

    private ObjectNode ensureQueueAndDescribe(NotificationChannel channel) {
        ObjectNode json = SnakeCaseJson.object()
                .put("project", channel.project())
                .put("id", channel.id())
                .put("type", channel.type());
        switch (channel.type()) {
            case NotificationChannel.ROOM -> json.put("room", channel.room());
            case NotificationChannel.EMAIL -> json.set("to", SnakeCaseJson.tree(channel.to()));
            default -> json.put("url", WebhookClient.redactUrl(channel.url()));
        }
        channel.headers()
                .keySet()
                .forEach(name -> json.withObjectProperty("headers").put(name, REDACTED));
        dispatcher.ensureQueue(channel.project(), channel.id());
        QueueStats queue = store.client().queues().blocking().stats(channel.queueName());
        json.put("attempts_max", channel.attemptsMax())
                .put("backoff_ms", channel.backoffMs())
                .put("created_ms", channel.createdMs())
                .put("waiting", queue.depth())
                .put("dead_letters", queue.deadLetters())
                .put("dead_letters_dropped", queue.counts().deadLettersDropped());
        dispatcher.deliveryWorker(channel.project(), channel.id()).lastAttempt().ifPresent(attempt -> {
            json.put("last_attempt_ms", attempt.timeMs());
            Optional.ofNullable(attempt.error()).ifPresent(error -> json.put("last_error", error));
        });
        return json;
    }
}
