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
record LogIndexView(@Nullable DirectoryReader reader, Map<String, LogIndexCheckpoint> positions)
        implements AutoCloseable {
    static final LogIndexView NONE = new LogIndexView(null, Map.of());

    /** A reference that must be closed. */
    LogIndexView retain() {
        if (reader != null) {
            reader.incRef();
        }
        return this;
    }

    /** {@link LogIndexCheckpoint#NONE} if the documents are not those of this room. */
    LogIndexCheckpoint of(String project, RoomInfo room) {
        LogIndexCheckpoint position = positions.getOrDefault(project, LogIndexCheckpoint.NONE);
        return position.epoch() == room.epoch() ? position : LogIndexCheckpoint.NONE;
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
