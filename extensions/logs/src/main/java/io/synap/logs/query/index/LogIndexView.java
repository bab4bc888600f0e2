package io.synap.logs.query.index;

import io.synap.client.room.RoomInfo;
import java.util.Map;

/**
 * A snapshot of the index coverage that searches may read. It holds no files open; searches exclude later documents by
 * offset. Immutable.
 *
 * @param projects the projects whose documents have been validated against their rooms
 */
record LogIndexView(Map<String, ProjectCoverage> projects) {
    static final LogIndexView NONE = new LogIndexView(Map.of());

    /** Returns the project's coverage, or {@link ProjectCoverage#NONE} if it belongs to another epoch of the room. */
    ProjectCoverage of(String project, RoomInfo room) {
        ProjectCoverage coverage = projects.getOrDefault(project, ProjectCoverage.NONE);
        return coverage.room().epoch() == room.epoch() ? coverage : ProjectCoverage.NONE;
    }
}
