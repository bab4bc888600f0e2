/**
 * Event-stream rooms: events with offsets and ids, stored in chunks outside the heap, with retention, compaction by
 * key, and an index of causes. {@link io.synap.engine.stream.ShardStreamStore} implements the family, readers use
 * {@link io.synap.engine.stream.StreamRoom}, and {@link io.synap.engine.stream.StoredStreamEvent} is a single event.
 */
@NullMarked
package io.synap.engine.stream;

import org.jspecify.annotations.NullMarked;
