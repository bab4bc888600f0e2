package io.synap.analysis.meaning;

/**
 * Embeds texts as vectors, so that texts of similar meaning have similar vectors. Thread-safe.
 *
 * <p>A jar in the model's folder can provide one as a service; see {@link java.util.ServiceLoader}.
 */
public interface Encoder extends AutoCloseable {
    /** As answers show it. */
    String name();

    /** The vector of a text, in a form that only this encoder reads. */
    byte[] encode(String text);

    /** Of two of its vectors: at most 1, and about 0 if the texts have nothing in common. */
    double similarity(byte[] one, byte[] other);

    /** Texts that are less similar have nothing in common. */
    double similarityMin();

    /** It waits for running calls. Later calls can fail. */
    @Override
    default void close() {}
}
