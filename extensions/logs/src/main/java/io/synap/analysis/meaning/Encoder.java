package io.synap.analysis.meaning;

/**
 * Embeds texts as vectors, so that texts of similar meaning have similar vectors. Thread-safe.
 *
 * <p>A jar in the model's folder can provide one as a service; see {@link java.util.ServiceLoader}.
 */
public interface Encoder extends AutoCloseable {
    /** Returns the encoder's name, as shown in responses. */
    String name();

    /** Returns the embedding vector of a text, in a format private to this encoder. */
    byte[] encode(String text);

    /** Returns the similarity of two vectors from this encoder: at most 1, and about 0 for unrelated texts. */
    double similarity(byte[] first, byte[] second);

    /** Returns the similarity threshold below which texts count as unrelated. */
    double similarityMin();

    /** Closes the encoder after waiting for calls in flight. Later calls may fail. */
    @Override
    default void close() {}
}
