package io.synap.analysis.notification;

import io.synap.analysis.store.Catalogue;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.ProjectRooms;
import io.synap.client.codec.Codec;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Overflow;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.QueueSettings;
import io.synap.client.room.BlockingRooms;
import io.synap.client.transport.Durability;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The channels of all projects with their queues. It delivers while this server may write. Thread-safe. */
public final class Channels {
    /** Of one queue, and also of its dead letters. */
    private static final int MESSAGES_MAX = 1000;

    private static final Duration BACKOFF_MAX = Duration.ofMinutes(10);

    private final LogStore store;
    private final Catalogue catalogue;
    private final Sender sender;
    private final BlockingQueues<byte[]> queues;

    // Guarded by this.
    private final Map<String, Lane> lanes = new HashMap<>();
    private boolean started;

    public Channels(LogStore store, Outside outside) {
        this.store = store;
        this.catalogue = store.catalogue();
        BlockingRooms<byte[]> rooms =
                store.client().durable(Durability.DISK).rooms(Codec.bytes()).blocking();
        this.sender = new Sender(rooms::publish, store.settings().notifications(), outside, store.clock());
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    public void start() {
        synchronized (this) {
            started = true;
        }
        // Restoring a queue needs memory, and log analysis must also start without it.
        wakeLanes();
    }

    /** Should be called regularly: a queue can have been unavailable, or its project can have been restored. */
    public void wakeAll() {
        wakeLanes();
        catalogue.list(Channel.KIND).forEach(channel -> restoreQueue(channel.project(), channel.id()));
    }

    private void wakeLanes() {
        catalogue
                .list(Channel.KIND)
                .forEach(channel -> lane(channel.project(), channel.id()).wake());
    }

    public synchronized void stop() {
        started = false;
        lanes.values().forEach(Lane::close);
        lanes.clear();
    }

    /** The projects that have a channel. */
    public List<String> projects() {
        return catalogue.list(Channel.KIND).stream()
                .map(Channel::project)
                .distinct()
                .toList();
    }

    /** @throws SynapException CHANNEL_NOT_FOUND */
    public void require(String project, String id) {
        var _ = find(project, id);
    }

    /**
     * Writes a report to the history and to the queues of its channels. It can be repeated: a queue drops a notification that it
     * has had in the last hour, and the history shows each change once.
     */
    public void publish(Report report) {
        Origin origin = report.origin();
        report.notification().ifPresent(notification -> {
            // A key keeps a resolved alert behind its firing, also during retries.
            PublishOptions options = PublishOptions.none().dedupId(report.id()).orderingKey(origin.id());
            byte[] body = Json.write(notification);
            for (String id : origin.channels()) {
                restoreQueue(origin.project(), id);
                if (ProjectRooms.unless(
                        ErrorCode.QUEUE_NOT_FOUND,
                        () -> queues.publish(Channel.queue(origin.project(), id), body, options))) {
                    lane(origin.project(), id).wake();
                }
            }
        });
        History.append(store.rooms(origin.project()), report);
    }

    /** Removes the queues and the history of a project. */
    public void forget(String project) {
        catalogue.list(Channel.KIND, project).forEach(this::remove);
        History.delete(new ProjectRooms(store.client(), project));
    }

    Channel find(String project, String id) {
        return catalogue
                .find(Channel.KIND, catalogue.project(project).id(), id)
                .orElseThrow(() ->
                        new SynapException(ErrorCode.CHANNEL_NOT_FOUND, "the project has no channel '" + id + "'"));
    }

    /** @throws SynapException CHANNEL_REFUSED, INVALID_ARGUMENT */
    void check(Channel channel) {
        sender.check(channel);
    }

    void save(Channel channel) {
        Duration backoff = Duration.ofMillis(channel.backoffMs());
        queues.create(
                channel.queue(),
                QueueSettings.none()
                        .maxDepth(MESSAGES_MAX)
                        .overflow(Overflow.DROP_OLDEST)
                        .deadLettersMax(MESSAGES_MAX)
                        .deadLetterRetention(Duration.ofDays(14))
                        .lease(Sender.WAIT_MAX.multipliedBy(2).plusSeconds(5))
                        .dedupWindow(Duration.ofHours(1))
                        .maxDeliveries(channel.attemptsMax())
                        .backoff(backoff, BACKOFF_MAX));
        catalogue.put(Channel.KIND, channel.project(), channel.id(), channel);
    }

    /** Creates the queue of a channel again if a client has deleted it. */
    void restoreQueue(String project, String id) {
        if (!ProjectRooms.unless(ErrorCode.QUEUE_NOT_FOUND, () -> queues.length(Channel.queue(project, id)))) {
            var _ = catalogue.exclusively(() -> {
                catalogue.find(Channel.KIND, project, id).ifPresent(this::save);
                return true;
            });
        }
    }

    void remove(Channel channel) {
        synchronized (this) {
            Optional.ofNullable(lanes.remove(channel.queue())).ifPresent(Lane::close);
        }
        // Between the two steps, restoreQueue would create a queue that nothing deletes.
        var _ = catalogue.exclusively(() -> {
            ProjectRooms.unless(ErrorCode.QUEUE_NOT_FOUND, () -> queues.delete(channel.queue()));
            catalogue.remove(Channel.KIND, channel.project(), channel.id());
            return true;
        });
    }

    /** A closed one if this server does not deliver. */
    synchronized Lane lane(String project, String id) {
        if (!started) {
            Lane idle = new Lane(store, sender, project, id);
            idle.close();
            return idle;
        }
        return lanes.computeIfAbsent(Channel.queue(project, id), queue -> new Lane(store, sender, project, id));
    }
}
