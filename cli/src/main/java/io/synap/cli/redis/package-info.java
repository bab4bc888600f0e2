/**
 * The import from Redis and the export to it. A {@code RedisImportSource} passes keys to the {@code RedisImporter}, which writes them over the
 * Redis protocol. Every key appears in the server at once and complete, so any part of an import can be repeated. The
 * {@code RedisFollower} replicates from a running Redis, and the {@code AppendOnlyImport} reads an append-only directory. Both replay
 * commands with the {@code CommandReplayer}, so they need an empty server. The {@code RdbExporter} writes an RDB file.
 */
@NullMarked
package io.synap.cli.redis;

import org.jspecify.annotations.NullMarked;
