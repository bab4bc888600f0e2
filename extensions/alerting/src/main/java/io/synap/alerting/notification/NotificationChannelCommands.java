package io.synap.alerting.notification;

import static io.synap.alerting.descriptor.NotificationDescriptors.ATTEMPTS_MAX;
import static io.synap.alerting.descriptor.NotificationDescriptors.BACKOFF_MS;
import static io.synap.alerting.descriptor.NotificationDescriptors.ROOM;
import static io.synap.alerting.descriptor.NotificationDescriptors.SECRET;
import static io.synap.alerting.descriptor.NotificationDescriptors.TO;
import static io.synap.alerting.descriptor.NotificationDescriptors.TYPE;
import static io.synap.alerting.descriptor.NotificationDescriptors.URL;
import static io.synap.logs.descriptor.LogCommandFields.ID;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.alerting.descriptor.NotificationDescriptors;
import io.synap.client.queue.QueueStats;
import io.synap.client.room.RoomSettings;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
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
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/** Creates, lists, changes and deletes the channels of a project. Thread-safe. */
final class NotificationChannelCommands {
    private static final int CHANNELS_MAX = 20;
    private static final int ALL_CHANNELS_MAX = 1000;
    private static final int RECIPIENTS_MAX = 20;
    private static final int ROOM_EVENTS = 10_000;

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

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;
    private final NotificationDispatcher channels;
    private final BiFunction<String, String, List<String>> users;

    NotificationChannelCommands(
            LogProjectStore store, NotificationDispatcher channels, BiFunction<String, String, List<String>> users) {
        this.store = store;
        this.metadata = store.metadata();
        this.channels = channels;
        this.users = users;
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(NotificationDescriptors.CREATE_CHANNEL, request -> metadata.exclusively(() -> create(request)));
        handlers.add(NotificationDescriptors.LIST_CHANNELS, this::list);
        handlers.add(NotificationDescriptors.GET_CHANNEL, request -> ExtensionReply.of(json(named(request))));
        handlers.add(
                NotificationDescriptors.UPDATE_CHANNEL,
                request -> metadata.exclusively(() -> ExtensionReply.of(json(save(named(request), request)))));
        handlers.add(
                NotificationDescriptors.DELETE_CHANNEL, request -> metadata.exclusively(() -> delete(named(request))));
    }

    private NotificationChannel named(ExtensionRequest request) {
        return channels.find(request.project(), request.text(ID));
    }

    private ExtensionReply create(ExtensionRequest request) {
        String id = LogProjectStore.checkId("channel", request.text(ID));
        AlertArgumentParser.checkFree(
                metadata, NotificationChannel.KIND, request.project(), id, CHANNELS_MAX, ALL_CHANNELS_MAX);
        String type = request.text(TYPE);
        if (!TYPES.containsValue(type)) {
            throw ExtensionRequest.invalid("type must be room, webhook or email");
        }
        String secret =
                type.equals(NotificationChannel.WEBHOOK) && !request.has(SECRET) ? WebhookSignature.newSecret() : "";
        long now = store.nowMillis();
        ObjectNode json = json(save(
                new NotificationChannel(request.project(), id, type, "", "", secret, List.of(), 12, 5_000, now),
                request));
        return ExtensionReply.of(secret.isEmpty() ? json : json.put("secret", secret));
    }

    private NotificationChannel save(NotificationChannel before, ExtensionRequest request) {
        TYPES.forEach((argument, type) -> {
            if (request.arguments().hasNonNull(argument) && !type.equals(before.type())) {
                throw ExtensionRequest.invalid(argument + " is only for a channel of the type " + type);
            }
        });
        NotificationChannel channel = new NotificationChannel(
                before.project(),
                before.id(),
                before.type(),
                request.line(ROOM, before.room()),
                request.has(URL) ? WebhookClient.url(request.text(URL)) : before.url(),
                request.text(SECRET, before.secret()),
                request.texts(TO, before.to(), RECIPIENTS_MAX),
                (int) request.integer(ATTEMPTS_MAX, before.attemptsMax()),
                request.integer(BACKOFF_MS, before.backoffMs()),
                before.createdMs());
        if (channel.room().isEmpty() && channel.url().isEmpty() && channel.to().isEmpty()) {
            throw ExtensionRequest.invalid("a channel needs room, url or to, as its type says");
        }
        if (request.has(SECRET)) {
            var _ = WebhookSignature.key(channel.secret());
        }
        channels.check(channel);
        if (request.has(ROOM)) {
            openRoom(request.caller(), channel.room());
        }
        channels.save(channel);
        return channel;
    }

    private void openRoom(ExtensionRequest.Caller caller, String room) {
        caller.requireTargetRoom(Permission.WRITE, room);
        RoomHandle target = new RoomHandle(store.client(), room);
        if (target.infoIfExists().isEmpty()) {
            caller.requireTargetRoom(Permission.CONFIGURE, room);
            target.getOrCreate(RoomSettings.unchanged().keepEvents(ROOM_EVENTS));
        }
    }

    private ExtensionReply list(ExtensionRequest request) {
        String project = store.projectId(request);
        return FIELDS.answer(request, metadata.list(NotificationChannel.KIND, project).stream(), this::json);
    }

    private ExtensionReply delete(NotificationChannel channel) {
        List<String> rules = users.apply(channel.project(), channel.id());
        if (!rules.isEmpty()) {
            throw new SynapException(
                    ErrorCode.CHANNEL_REFUSED,
                    "the rule '" + rules.getFirst() + "' uses the channel; change or delete the rules first");
        }
        channels.remove(channel);
        return ExtensionReply.deleted(channel.id());
    }

    private ObjectNode json(NotificationChannel channel) {
        ObjectNode json = SnakeCaseJson.object()
                .put("project", channel.project())
                .put("id", channel.id())
                .put("type", channel.type());
        switch (channel.type()) {
            case NotificationChannel.WEBHOOK -> json.put("url", WebhookClient.shown(channel.url()));
            case NotificationChannel.EMAIL -> json.set("to", SnakeCaseJson.tree(channel.to()));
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
