package io.synap.alerting.notification;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.queue.QueueStats;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.RoomSettings;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.http.WebhookSignature;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MetadataStore;
import io.synap.logs.store.ProjectRooms;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/** Creates, lists, changes and deletes the channels of a project. Thread-safe. */
final class NotificationChannelCommands {
    static final String ONE = NotificationCommands.ALERTS + "/channels/{id}";
    static final String NAMED = "project:string id:string";

    private static final int CHANNELS_MAX = 20;
    private static final int ALL_CHANNELS_MAX = 1000;
    private static final int RECIPIENTS_MAX = 20;
    private static final int ROOM_EVENTS = 10_000;

    private static final String ALL = NotificationCommands.ALERTS + "/channels";
    private static final String SETTINGS =
            " room?:string url?:string secret?:string to?:array attempts_max?:integer backoff_ms?:integer";
    private static final String SHOWN = NAMED + " type:string room?:string url?:string to?:array attempts_max:integer"
            + " backoff_ms:integer created_ms:integer waiting:integer dead_letters:integer"
            + " dead_letters_dropped:integer last_attempt_ms?:integer last_error?:string";

    /** The type of channel that takes each argument. */
    private static final Map<String, String> TYPES = Map.of(
            "room",
            NotificationChannel.ROOM,
            "url",
            NotificationChannel.WEBHOOK,
            "secret",
            NotificationChannel.WEBHOOK,
            "to",
            NotificationChannel.EMAIL);

    private static final ListQuerySchema<NotificationChannel> FIELDS = ListQuerySchema.of("id", NotificationChannel::id)
            .text("type", NotificationChannel::type)
            .time("created_ms", NotificationChannel::createdMs)
            .searching("id");

    private static final LogCommand CREATE = LogCommand.of(
                    "logs.create_channel",
                    ProjectPermission.CONFIGURE,
                    "Creates a channel for the notifications of alerts.")
            .at("POST", ALL)
            .takes(NAMED + " type:string" + SETTINGS)
            .answers(SHOWN + " secret?:string")
            .status(201);
    private static final LogCommand LIST = FIELDS.declare(
            LogCommand.of("logs.list_channels", ProjectPermission.READ, "Lists the channels of a project.")
                    .at("GET", ALL)
                    .takes("project:string"));
    private static final LogCommand GET = LogCommand.of(
                    "logs.get_channel", ProjectPermission.READ, "Shows a channel with the state of its queue.")
            .at("GET", ONE)
            .takes(NAMED)
            .answers(SHOWN);
    private static final LogCommand UPDATE = LogCommand.of(
                    "logs.update_channel",
                    ProjectPermission.CONFIGURE,
                    "Changes those settings of a channel that are given.")
            .at("PUT", ONE)
            .takes(NAMED + SETTINGS)
            .answers(SHOWN);
    private static final LogCommand DELETE = LogCommand.of(
                    "logs.delete_channel",
                    ProjectPermission.CONFIGURE,
                    "Deletes a channel that no rule uses, with its queue.")
            .at("DELETE", ONE)
            .takes(NAMED)
            .answers("id:string deleted:boolean");

    static final List<LogCommand> COMMANDS = List.of(CREATE, LIST, GET, UPDATE, DELETE);

    private final LogProjectStore store;
    private final MetadataStore catalogue;
    private final NotificationDispatcher channels;
    private final BiFunction<String, String, List<String>> users;

    NotificationChannelCommands(
            LogProjectStore store, NotificationDispatcher channels, BiFunction<String, String, List<String>> users) {
        this.store = store;
        this.catalogue = store.catalogue();
        this.channels = channels;
        this.users = users;
    }

    Map<LogCommand, ExtensionHandler> handlers() {
        return Map.ofEntries(
                Map.entry(CREATE, request -> catalogue.exclusively(() -> create(request))),
                Map.entry(LIST, this::list),
                Map.entry(GET, request -> ExtensionReply.of(json(named(request)))),
                Map.entry(
                        UPDATE,
                        request -> catalogue.exclusively(() -> ExtensionReply.of(json(save(named(request), request))))),
                Map.entry(DELETE, request -> catalogue.exclusively(() -> delete(named(request)))));
    }

    private NotificationChannel named(ExtensionRequest request) {
        return channels.find(request.project(), request.text("id"));
    }

    private ExtensionReply create(ExtensionRequest request) {
        String id = LogProjectStore.checkId("channel", request.text("id"));
        AlertArgumentParser.checkFree(
                catalogue, NotificationChannel.KIND, request.project(), id, CHANNELS_MAX, ALL_CHANNELS_MAX);
        String type = request.text("type");
        if (!TYPES.containsValue(type)) {
            throw ExtensionRequest.invalid("type must be room, webhook or email");
        }
        String secret =
                type.equals(NotificationChannel.WEBHOOK) && !request.has("secret") ? WebhookSignature.newSecret() : "";
        long now = store.clock().millis();
        ObjectNode json = json(save(
                new NotificationChannel(request.project(), id, type, "", "", secret, List.of(), 12, 5_000, now),
                request));
        return ExtensionReply.of(secret.isEmpty() ? json : json.put("secret", secret));
    }

    private NotificationChannel save(NotificationChannel before, ExtensionRequest request) {
        TYPES.forEach((argument, type) -> {
            if (request.has(argument) && !type.equals(before.type())) {
                throw ExtensionRequest.invalid(argument + " is only for a channel of the type " + type);
            }
        });
        NotificationChannel channel = new NotificationChannel(
                before.project(),
                before.id(),
                before.type(),
                request.line("room", before.room()),
                request.has("url") ? WebhookClient.url(request.text("url")) : before.url(),
                request.text("secret", before.secret()),
                request.texts("to", before.to(), RECIPIENTS_MAX),
                (int) request.integer("attempts_max", before.attemptsMax(), 1, 100),
                request.integer("backoff_ms", before.backoffMs(), 100, 600_000),
                before.createdMs());
        if (channel.room().isEmpty() && channel.url().isEmpty() && channel.to().isEmpty()) {
            throw ExtensionRequest.invalid("a channel needs room, url or to, as its type says");
        }
        if (request.has("secret")) {
            var _ = WebhookSignature.key(channel.secret());
        }
        channels.check(channel);
        if (request.has("room")) {
            openRoom(request.caller(), channel.room());
        }
        channels.save(channel);
        return channel;
    }

    private void openRoom(ExtensionRequest.Caller caller, String room) {
        caller.requireTargetRoom(ProjectPermission.WRITE, room);
        BlockingRooms<String> rooms = store.client().rooms().blocking();
        if (!ProjectRooms.unless(ErrorCode.ROOM_NOT_FOUND, () -> rooms.info(room))) {
            caller.requireTargetRoom(ProjectPermission.CONFIGURE, room);
            rooms.getOrCreate(room, RoomSettings.unchanged().keepEvents(ROOM_EVENTS));
        }
    }

    private ExtensionReply list(ExtensionRequest request) {
        String project = catalogue.project(request.project()).id();
        return FIELDS.answer(request, catalogue.list(NotificationChannel.KIND, project).stream(), this::json);
    }

    private ExtensionReply delete(NotificationChannel channel) {
        List<String> rules = users.apply(channel.project(), channel.id());
        if (!rules.isEmpty()) {
            throw new SynapException(
                    ErrorCode.CHANNEL_REFUSED,
                    "the rule '" + rules.getFirst() + "' uses the channel; change or delete the rules first");
        }
        channels.remove(channel);
        return ExtensionReply.of(Map.of("id", channel.id(), "deleted", true));
    }

    private ObjectNode json(NotificationChannel channel) {
        ObjectNode json = SnakeCaseJson.MAPPER
                .createObjectNode()
                .put("project", channel.project())
                .put("id", channel.id())
                .put("type", channel.type());
        switch (channel.type()) {
            case NotificationChannel.WEBHOOK -> json.put("url", WebhookClient.shown(channel.url()));
            case NotificationChannel.EMAIL -> json.set("to", SnakeCaseJson.MAPPER.valueToTree(channel.to()));
            default -> json.put("room", channel.room());
        }
        channels.restoreQueue(channel.project(), channel.id());
        QueueStats queue = store.client().queues().blocking().stats(channel.queue());
        json.put("attempts_max", channel.attemptsMax())
                .put("backoff_ms", channel.backoffMs())
                .put("created_ms", channel.createdMs())
                .put("waiting", queue.depth())
                .put("dead_letters", queue.deadLetters())
                .put("dead_letters_dropped", queue.counts().deadLettersDropped());
        channels.deliveryWorker(channel.project(), channel.id()).last().ifPresent(attempt -> {
            json.put("last_attempt_ms", attempt.timeMs());
            Optional.ofNullable(attempt.error()).ifPresent(error -> json.put("last_error", error));
        });
        return json;
    }
}
