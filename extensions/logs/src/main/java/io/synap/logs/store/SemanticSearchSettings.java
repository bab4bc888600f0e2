package io.synap.logs.store;

/**
 * The semantic search settings. Immutable.
 *
 * @param modelFolder the directory with an embedding model's jars; empty for the built-in encoder
 * @param vectorBytesMax the heap limit for all projects' pattern vectors
 * @param knowledgeEntriesMax the limit on knowledge base entries across all projects, whose vectors are also on the
 *     heap
 */
public record SemanticSearchSettings(String modelFolder, long vectorBytesMax, int knowledgeEntriesMax) {}
