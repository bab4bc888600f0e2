package io.synap.logs.store;

/**
 * The semantic search settings. Immutable.
 *
 * @param modelFolder has the jars of an embedding model; empty for the built-in encoder
 * @param vectorBytesMax heap for the vectors of the patterns of all projects
 * @param knowledgeEntriesMax of all projects, whose vectors are on the heap too
 */
public record SemanticSearchSettings(String modelFolder, long vectorBytesMax, int knowledgeEntriesMax) {}
