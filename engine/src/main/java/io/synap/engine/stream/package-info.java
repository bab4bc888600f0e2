/**
 * Event-stream rooms: events with offsets and ids, stored in off-heap chunks, with retention, compaction by key, and an
 * index of correlation and causation ids. {@link io.synap.engine.stream.ShardStreamStore} executes the operations,
 * readers use {@link io.synap.engine.stream.StreamRoom}, and {@link io.synap.engine.stream.StoredStreamEvent} is a
 * single event.
 */
@NullMarked
package io.synap.engine.stream;

import org.jspecify.annotations.NullMarked;
