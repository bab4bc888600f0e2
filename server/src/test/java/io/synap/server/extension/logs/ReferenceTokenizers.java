package io.synap.server.extension.logs;

import com.knuddels.jtokkit.Encodings;
import com.knuddels.jtokkit.api.EncodingRegistry;
import com.knuddels.jtokkit.api.EncodingType;
import java.lang.ref.SoftReference;
import java.util.Objects;

/** Counts tokens with the vocabularies of real models. Thread-safe. */
public final class ReferenceTokenizers {
    /** The vocabularies take 40 MB, which later tests may need. */
    private static SoftReference<EncodingRegistry> cached = new SoftReference<>(Encodings.newLazyEncodingRegistry());

    private ReferenceTokenizers() {}

    /** The greater of the counts of cl100k and o200k. */
    public static synchronized int count(String text) {
        EncodingRegistry encodings = Objects.requireNonNullElseGet(cached.get(), Encodings::newLazyEncodingRegistry);
        cached = new SoftReference<>(encodings);
        return Math.max(
                encodings.getEncoding(EncodingType.CL100K_BASE).countTokensOrdinary(text),
                encodings.getEncoding(EncodingType.O200K_BASE).countTokensOrdinary(text));
    }
}
