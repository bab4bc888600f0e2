package io.synap.server.simulation.workload;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writers and resuming subscribers of a room or a watched key. Confined to simulated threads.
 *
 * <p>A subscriber must receive each event once and in order, across connections and members. Members serve
 * subscriptions and blocking reads from their own copy, which must reflect every event that was observed before.
 */
final class EventWorkload implements Workload {
    /** Where the events come from. */
    enum Source {
        ROOM,
        WATCH
    }

    /** The reply to a write. Only a room has stream IDs. */
    private record Written(long position, String streamId) {}

    private final WorkloadContext context;
    private final boolean isRoom;
    private final String name;
    private final String roomField;
    private final EventLedger ledger;
    private final MemberReaders readers;
    private final ClusterClient admin;
    private final List<Subscriber> subscribers = new ArrayList<>();
    private Written lastWritten = new Written(EventLedger.NONE, "0-0");

    EventWorkload(WorkloadContext context, Source source) {
        this.context = context;
        isRoom = source == Source.ROOM;
        name = context.newName(isRoom ? "room" : "watched");
        roomField = "'room':'" + name + "'";
        ledger = new EventLedger(name);
        readers = new MemberReaders(context);
        admin = new ClusterClient(context, "auditor").overJson().patient();
    }

    @Override
    public void start() throws InterruptedException {
        if (isRoom) {
            var _ = admin.callUntilSuccess(
                    Command.of(Command.Retry.WITH_RETRY_ID, "", "stream.get_or_create", roomField, _ -> "OK"));
        }
        for (int i = 0; i < 2; i++) {
            ClusterClient publisher = new ClusterClient(context, "publisher").overJson();
            context.repeat(publisher.name, 1000, () -> write(publisher));
        }
        for (int i = context.random.nextInt(2, 4); i > 0; i--) {
            Subscriber subscriber = new Subscriber();
            subscribers.add(subscriber);
            context.repeatUntilVerified(subscriber.id, subscriber::subscribe);
        }
    }

    private Request write(ClusterClient publisher) throws InterruptedException {
        String payload = "e" + context.nextId();
        Request request = publisher.prepare(
                isRoom
                        ? Command.of(
                                Command.Retry.WITH_NUMBER,
                                "",
                                "stream.publish",
                                roomField + ",'event':'" + payload + "','data':0",
                                json -> new Written(
                                        json.path("offset").asLong(),
                                        json.path("stream_id").asText()))
                        : Command.of(
                                Command.Retry.WITH_NUMBER,
                                "",
                                "kv.set",
                                "'key':'" + name + "','value':'" + payload + "'",
                                json -> new Written(json.path("version").asLong(), "")));
        Written earlier = lastWritten;
        ledger.addWrite(payload, request);
        publisher.execute(List.of(request));
        if (request.value instanceof Written written) {
            ledger.observe(publisher.name, written.position, payload);
            lastWritten = written;
            if (isRoom && !context.isStopping() && context.oneIn(3)) {
                readers.readExceptOn(request.member, reader -> probe(reader, earlier));
            }
        } else if (request.failed()) {
            ledger.checkFailedWrite(payload);
        }
        return request;
    }

    /** Finds the end of the room on one member, with a subscription or with a read after an earlier event. */
    private void probe(ClusterClient reader, Written earlier) throws InterruptedException {
        long latestBefore = ledger.latest();
        if (reader.transport() != ClusterClient.Transport.WEBSOCKET) {
            Request read = reader.call(readAfter(earlier));
            if (read.succeeded()) {
                ledger.requireFresh(
                        "read of " + reader.name + " on " + read.member,
                        observePage(read, earlier.position),
                        latestBefore);
            }
            return;
        }
        String subscriptionField = "'subscription':'s" + context.nextId() + "'";
        Request subscribe = reader.call(Command.of(
                Command.Retry.NEVER,
                "",
                "stream.subscribe",
                roomField + "," + subscriptionField,
                json -> json.path("offset").asLong()));
        if (subscribe.value instanceof Long nextOffset) {
            ledger.requireFresh(
                    "subscription of " + reader.name + " on " + subscribe.member, nextOffset - 1, latestBefore);
            var _ = reader.call(
                    Command.of(Command.Retry.NEVER, "", "subscription.close", subscriptionField, _ -> "OK"));
        }
    }

    /** Returns a read of the payloads that follow an event. It blocks, because members serve only a blocking XREAD. */
    private Command readAfter(Written event) {
        long from = event.position + 1;
        return Command.of(
                        Command.Retry.ALWAYS,
                        "XREAD BLOCK 1 STREAMS " + name + " " + event.streamId,
                        "stream.read",
                        roomField + ",'limit':1000,'from':'" + from + "'",
                        json -> json.findValuesAsText("event"))
                .withRoute("GET", "/streams/" + name + "/events?limit=1000&from=" + from, "")
                .withRespDecoder(resp -> Command.elements(resp).stream()
                        .flatMap(room -> lastArray(room).stream())
                        .map(EventWorkload::lastArray)
                        .map(fields -> String.valueOf(fields.get(fields.indexOf("event") + 1)))
                        .toList());
    }

    private static List<?> lastArray(@Nullable Object array) {
        return Command.elements(Command.elements(array).getLast());
    }

    /** Returns the offset of the page's last event. A cluster loses no committed event, so it skips no offsets. */
    private long observePage(Request read, long previousOffset) {
        long offset = previousOffset;
        for (Object payload : Command.elements(read.value)) {
            ledger.observe(read.client, ++offset, String.valueOf(payload));
        }
        return offset;
    }

    @Override
    public void verify() throws InterruptedException {
        long since = context.timestamp();
        while (!write(admin).succeeded()) {
            context.requireProgress(since, () -> "writes to " + name + " still fail");
            Thread.sleep(250);
        }
        long last = lastWritten.position;
        for (Subscriber subscriber : subscribers) {
            context.await(
                    () -> subscriber.position >= last || subscriber.startTime > since,
                    () -> subscriber.id + " of " + name + " is at " + subscriber.position + " instead of " + last);
        }
        long offset = EventLedger.NONE;
        while (isRoom && offset < last) {
            long pageEnd = observePage(admin.callUntilSuccess(readAfter(new Written(offset, "-"))), offset);
            ledger.requireFresh("final read", pageEnd, offset + 1);
            offset = pageEnd;
        }
    }

    @Override
    public String toString() {
        return isRoom ? "rooms" : "watches";
    }

    private final class Subscriber implements Subscription.Listener {
        final String id = "subscriber" + context.nextId();
        final int eventsPerConnection = context.pick(List.of(5, 30, 1000));
        /** A wildcard makes the watch read the logs of all shard groups. */
        final String pattern = !isRoom && context.oneIn(2) ? "*" + name : name;

        String cursor = "";
        long position = EventLedger.NONE;

        /** A watch learns its position only from its first event. */
        boolean knowsPosition;

        /** The latest event that the subscriber must not receive, because it had been observed before the start. */
        long latestBeforeStart;

        /** When the subscriber last started without resuming. */
        long startTime;

        void subscribe() throws InterruptedException {
            if (cursor.isEmpty() || context.oneIn(8)) {
                cursor = "";
                latestBeforeStart = ledger.latest();
            }
            Subscription subscription = new Subscription(context, id, this);
            if (context.oneIn(3)) {
                String path = isRoom ? "/streams/" + name + "/events/live?" : "/kv/live?keys=" + pattern + "&";
                subscription.runOverSse(path + (cursor.isEmpty() ? "" : "cursor=" + cursor));
            } else {
                String fields = (isRoom ? roomField : "'keys':['" + pattern + "']")
                        + (cursor.isEmpty() ? "" : ",'cursor':'" + cursor + "'");
                subscription.runOverWebSocket(isRoom ? "stream.subscribe" : "kv.watch", fields);
            }
        }

        @Override
        public void onConfirmed(JsonNode confirmation) {
            if (cursor.isEmpty()) {
                startTime = context.timestamp();
                knowsPosition = isRoom;
                if (isRoom) {
                    position = confirmation.path("offset").asLong() - 1;
                    ledger.requireFresh("subscription of " + id, position, latestBeforeStart);
                }
            } else if (!confirmation.path("recovered").asBoolean()) {
                onReportedGap(confirmation);
            }
            cursor = confirmation.path("cursor").asText();
        }

        /** A snapshot can end the history of a watch, but the room keeps all its events. */
        private void onReportedGap(JsonNode message) {
            if (isRoom) {
                throw ledger.violation(position, id + " cannot continue after " + cursor + ": " + message);
            }
            knowsPosition = false;
            latestBeforeStart = EventLedger.NONE;
            startTime = context.timestamp();
        }

        @Override
        public boolean onMessage(JsonNode message) {
            if (message.path("type").asText().equals("gap")) {
                onReportedGap(message);
            } else {
                long next = message.path(isRoom ? "offset" : "version").asLong();
                ledger.observe(
                        id, next, message.path(isRoom ? "event" : "value").asText());
                if (knowsPosition) {
                    ledger.observeSuccession(id, position, next);
                } else {
                    ledger.requireFresh("subscription of " + id, next - 1, latestBeforeStart);
                }
                position = next;
                knowsPosition = true;
            }
            cursor = message.path("cursor").asText(cursor);
            return !context.oneIn(eventsPerConnection);
        }
    }
}
