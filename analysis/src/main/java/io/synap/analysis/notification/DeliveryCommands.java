package io.synap.analysis.notification;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.Handler;
import io.synap.analysis.command.Listing;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.ProjectRooms;
import io.synap.client.codec.Codec;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.DeadLetterPage;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.StoredMessage;
import io.synap.protocol.error.ErrorCode;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Tests a channel, and lists, redrives and deletes its dead letters. Thread-safe. */
final class DeliveryCommands {
    /** The request holds a thread that all projects share. */
    private static final Duration TEST_WAIT = Duration.ofSeconds(2);

    private static final int PAGE_LETTERS = 1000;
    private static final String DEAD = ChannelCommands.ONE + "/dead-letters";

    private record Letter(long messageId, String reason, String error, int attempts, long diedMs) {
        static Letter of(StoredMessage message) {
            StoredMessage.Death death = message.death().orElseThrow();
            return new Letter(
                    message.messageId(),
                    String.valueOf(death.reason()).toLowerCase(Locale.ROOT),
                    message.lastError().orElse(""),
                    message.deliveryCount(),
                    death.last().toEpochMilli());
        }
    }

    private static final Listing<Letter> FIELDS = Listing.<Letter>of(
                    "message_id", row -> Long.toString(row.messageId()))
            .text("reason", Letter::reason)
            .text("error", Letter::error)
            .time("died_ms", Letter::diedMs)
            .searching("error")
            .orderedBy("died_ms", true);

    private static final LogCommand TEST = LogCommand.of(
                    "logs.test_channel", Right.CONFIGURE, "Sends a notification to a channel, with one attempt.")
            .at("POST", ChannelCommands.ONE + "/test")
            .takes(ChannelCommands.NAMED)
            .answers("id:string status:string error?:string");
    private static final LogCommand LIST = FIELDS.declare(
            LogCommand.of("logs.list_dead_notifications", Right.READ, "Lists what a channel has not delivered.")
                    .at("GET", DEAD)
                    .takes(ChannelCommands.NAMED));
    private static final LogCommand REDRIVE = LogCommand.of(
                    "logs.redrive_notifications", Right.CONFIGURE, "Sends the dead letters of a channel again.")
            .at("POST", DEAD + "/redrive")
            .takes(ChannelCommands.NAMED + " message_ids?:array")
            .answers("count:integer");
    private static final LogCommand PURGE = LogCommand.of(
                    "logs.purge_dead_notifications", Right.CONFIGURE, "Deletes the dead letters of a channel.")
            .at("DELETE", DEAD)
            .takes(ChannelCommands.NAMED)
            .answers("count:integer");

    static final List<LogCommand> COMMANDS = List.of(TEST, LIST, REDRIVE, PURGE);

    private final LogStore store;
    private final Channels channels;
    private final BlockingQueues<byte[]> queues;

    DeliveryCommands(LogStore store, Channels channels) {
        this.store = store;
        this.channels = channels;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    Map<LogCommand, Handler> handlers() {
        return Map.ofEntries(
                Map.entry(TEST, request -> test(named(request))),
                Map.entry(LIST, this::list),
                Map.entry(REDRIVE, this::redrive),
                Map.entry(PURGE, request -> {
                    Channel channel = named(request);
                    return changed(channel, queues.deadLetters().purge(channel.queue()));
                }));
    }

    private Channel named(Request request) {
        Channel channel = channels.find(request.project(), request.text("id"));
        channels.restoreQueue(channel.project(), channel.id());
        return channel;
    }

    private Reply test(Channel channel) throws InterruptedIOException {
        long now = store.clock().millis();
        Origin origin = new Origin(
                channel.project(), "test", "Test of " + channel.id(), "info", new TreeMap<>(), List.of(), 0, 0);
        Change change =
                new Change(Tracker.FIRING, new TreeMap<>(), 1, "This is a test. No rule has fired.", "", now, null);
        Notification example =
                Report.of(now, origin, List.of(change), 0).notification().orElseThrow();
        long messageId = queues.publish(
                        channel.queue(),
                        Json.write(new Notification(example.id(), "alert.test", example.timestamp(), example.data())),
                        PublishOptions.none().maxDeliveries(1))
                .messageId();
        Lane lane = channels.lane(channel.project(), channel.id());
        lane.wake();
        Optional<Lane.Attempt> attempt;
        try {
            attempt = lane.await(messageId, TEST_WAIT);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        ObjectNode json = Json.MAPPER.createObjectNode().put("id", example.id());
        json.put("status", attempt.isEmpty() ? "waiting" : "delivered");
        attempt.map(Lane.Attempt::error)
                .ifPresent(error -> json.put("status", "failed").put("error", error));
        return Reply.of(json);
    }

    private Stream<Letter> letters(Channel channel) {
        Function<Optional<String>, DeadLetterPage> read =
                cursor -> queues.deadLetters().list(channel.queue(), DeadLetterFilter.all(), PAGE_LETTERS, cursor);
        return Stream.iterate(
                        Optional.of(read.apply(Optional.empty())),
                        Optional::isPresent,
                        page -> page.map(DeadLetterPage::cursor)
                                .filter(Optional::isPresent)
                                .map(read))
                .flatMap(page -> page.orElseThrow().letters().stream())
                .map(Letter::of);
    }

    private Reply list(Request request) {
        Channel channel = named(request);
        return FIELDS.answer(request, letters(channel), letter -> {
            ObjectNode json = Json.MAPPER.valueToTree(letter);
            json.put("message_id", Long.toString(letter.messageId()));
            // Another request can have redriven it.
            ProjectRooms.unless(ErrorCode.MESSAGE_NOT_FOUND, () -> {
                byte[] body = queues.deadLetters()
                        .get(channel.queue(), letter.messageId())
                        .payload();
                json.set("notification", Json.read(body, JsonNode.class));
            });
            return json;
        });
    }

    private Reply redrive(Request request) {
        Channel channel = named(request);
        Set<String> wanted = Set.copyOf(Given.texts(request, "message_ids", List.of(), PAGE_LETTERS));
        List<Long> ids = letters(channel)
                .map(Letter::messageId)
                .filter(id -> !request.has("message_ids") || wanted.contains(id.toString()))
                .sorted()
                .toList();
        return changed(
                channel,
                ids.isEmpty()
                        ? 0
                        : queues.deadLetters().redrive(channel.queue(), ids).done());
    }

    private Reply changed(Channel channel, long count) {
        channels.lane(channel.project(), channel.id()).wake();
        return Reply.of(Map.of("count", count));
    }
}
