package io.synap.logs.query.index;

import io.synap.client.room.RoomInfo;
import java.util.Map;

/**
 * What searches may read of the index. It holds no file: a partition may have later documents, which a search excludes by their
 * offsets. Immutable.
 *
 * @param projects those whose documents were compared with their rooms
 */
record LogIndexView(Map<String, ProjectCoverage> projects) {
    static final LogIndexView NONE = new LogIndexView(Map.of());

    /** {@link ProjectCoverage#NONE} if the documents are not those of this room. */
    ProjectCoverage of(String project, RoomInfo room) {
        ProjectCoverage coverage = projects.getOrDefault(project, ProjectCoverage.NONE);
        return coverage.room().epoch() == room.epoch() ? coverage : ProjectCoverage.NONE;
    }
}
