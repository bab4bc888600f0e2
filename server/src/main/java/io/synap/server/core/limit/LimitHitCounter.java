package io.synap.server.core.limit;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts, for each limit, how often it made the server refuse or drop something since the process started. Thread-safe.
 * Only refusals are counted, so requests within the limits cost nothing.
 */
@SuppressWarnings("ImmutableEnumChecker") // The counter is thread-safe, and belongs to the process like the constant.
public enum LimitHitCounter {
    HTTP_CONNECTIONS("http.connections_max"),
    HTTP_BODY("http.body_bytes_max"),
    HTTP_HEADERS("http.header_bytes_max"),
    /** The memory of request bodies that are arriving. */
    ARRIVING_BODIES("arriving_bodies"),
    /** The socket buffers of replies over HTTP and WebSocket that clients have not read. */
    UNREAD_REPLIES("unread_replies"),
    RESP_CONNECTIONS("resp.connections_max"),
    RESP_BUFFERS("resp.buffers"),
    WEBSOCKET_SUBSCRIPTIONS("websocket.subscriptions_max"),
    WEBSOCKET_BUFFERS("websocket.buffers_bytes_max"),
    /** The part of the heap that requests can use. */
    REQUEST_MEMORY("request_memory"),
    /** The part of the heap for everything else, see {@link RetainedHeapLimit}. */
    HEAP("heap"),
    RATE("rate_limit"),
    LOGINS("logins"),
    MEMORY("memory.max"),
    MESSAGES_MEMORY("memory.messages_percent_max"),
    DISK("disk"),
    LOG_BUFFER("persistence.ring_bytes"),
    /** Requests that wait for messages or events. */
    WAITING_REQUESTS("waiting_requests"),
    WATCHED_KEYS("watched_keys"),
    /** The keys remembered for CLIENT TRACKING. */
    TRACKED_KEYS("tracked_keys"),
    /** Commands of log analysis that run or wait for a thread. */
    LOG_REQUESTS("log_requests"),
    LOG_UPLOADS("logs.uploads_max"),
    LOGS_STORED("logs.stored_bytes_max"),
    LOGS_HEAP("logs.heap_bytes_max"),
    SESSIONS("sessions"),
    PUBSUB_SUBSCRIPTIONS("pubsub.subscriptions_max"),
    CHANGE_READERS("feed.subscribers_max"),
    PRESENCE_ROOMS("presence.rooms_max"),
    PRESENCE_MEMBERS("presence.members_max"),
    CUSTOM_METRICS("performance.custom_series_max"),
    QUEUES("limits.queues_max"),
    ROOMS("limits.rooms_max"),
    GROUPS("limits.groups_max"),
    GROUP_MEMBERS("limits.group_members_max");

    private final String label;
    private final LongAdder count = new LongAdder();

    LimitHitCounter(String label) {
        this.label = label;
    }

    /** The metric label: the limit's setting, or a descriptive name if it has no setting. */
    public String label() {
        return label;
    }

    public void recordHit() {
        count.increment();
    }

    /** Counts a refusal, and returns its reason to be thrown or sent. */
    public <T extends Throwable> T recordRefusal(T reason) {
        recordHit();
        return reason;
    }

    public long count() {
        return count.sum();
    }
}
