package io.synap.engine.stream;

/** Receives events of several rooms. It runs under their shard's lock. */
@FunctionalInterface
public interface RoomEventSink {
    /** An event, see {@link StoredStreamEvent}; valid during the call. */
    void event(StreamRoom room, long event);
}
