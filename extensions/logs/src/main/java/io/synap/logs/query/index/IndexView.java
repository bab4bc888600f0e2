package io.synap.logs.query.index;

import io.synap.client.room.RoomInfo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import org.apache.lucene.index.DirectoryReader;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time index view. Immutable.
 *
 * @param reader null while the index is not open
 * @param positions of the projects whose documents were compared with their rooms
 */
record IndexView(@Nullable DirectoryReader reader, Map<String, IndexCheckpoint> positions) implements AutoCloseable {
    static final IndexView NONE = new IndexView(null, Map.of());

    /** A reference that must be closed. */
    IndexView retain() {
        if (reader != null) {
            reader.incRef();
        }
        return this;
    }

    /** {@link IndexCheckpoint#NONE} if the documents are not those of this room. */
    IndexCheckpoint of(String project, RoomInfo room) {
        IndexCheckpoint position = positions.getOrDefault(project, IndexCheckpoint.NONE);
        return position.epoch() == room.epoch() ? position : IndexCheckpoint.NONE;
    }

    @Override
    public void close() {
        try {
            if (reader != null) {
                reader.decRef();
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
