package io.synap.logs.store;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of the search index. Immutable.
 *
 * @param folder empty for a temporary one
 * @param freeBytesMin indexing pauses while the disk has less free space
 * @param searchTimeMax after which a search answers with what it has found
 */
public record LogIndexSettings(Optional<Path> folder, long freeBytesMin, Duration searchTimeMax) {}
