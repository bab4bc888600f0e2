package io.synap.analysis.index;

import io.synap.client.room.RoomInfo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import org.apache.lucene.index.DirectoryReader;
import org.jspecify.annotations.Nullable;

/**
 * What searches see of the index. Immutable.
 *
 * @param reader null while the index is not open
 * @param positions of the projects whose documents were compared with their rooms
 */
record View(@Nullable DirectoryReader reader, Map<String, Position> positions) implements AutoCloseable {
    static final View NONE = new View(null, Map.of());

    /** A reference that must be closed. */
    View retain() {
        if (reader != null) {
            reader.incRef();
        }
        return this;
    }

    /** {@link Position#NONE} if the documents are not those of this room. */
    Position of(String project, RoomInfo room) {
        Position position = positions.getOrDefault(project, Position.NONE);
        return position.epoch() == room.epoch() ? position : Position.NONE;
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
