package io.synap.extension.tokenbudget;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.stream.Stream;

/** The detail tiers of a response for an LLM, with their size limits. Immutable. */
public enum OutputDetailLevel implements LowerCaseEnum {
    MINIMAL(/* tokensMax= */ 800, /* textTokensMax= */ 80, /* rowsMax= */ 10),
    STANDARD(/* tokensMax= */ 4000, /* textTokensMax= */ 200, /* rowsMax= */ 40),
    FULL(/* tokensMax= */ 10_000, /* textTokensMax= */ 4000, /* rowsMax= */ 100);

    /** The lower-case tier names in declaration order. */
    public static final List<String> TEXTS =
            Stream.of(values()).map(OutputDetailLevel::text).toList();

    private final int tokensMax;
    private final int textTokensMax;
    private final int rowsMax;

    OutputDetailLevel(int tokensMax, int textTokensMax, int rowsMax) {
        this.tokensMax = tokensMax;
        this.textTokensMax = textTokensMax;
        this.rowsMax = rowsMax;
    }

    /** @throws SynapException INVALID_ARGUMENT */
    public static OutputDetailLevel of(String text) {
        if (!TEXTS.contains(text)) {
            throw ExtensionRequest.invalid("tier must be minimal, standard or full");
        }
        return values()[TEXTS.indexOf(text)];
    }

    /** Returns the token budget of one response. */
    public int tokensMax() {
        return tokensMax;
    }

    /** Returns the token limit per string. Longer strings are truncated. */
    public int textTokensMax() {
        return textTokensMax;
    }

    /** The limit on a list's fetched rows, and on the members of an array or object in a row. */
    public int rowsMax() {
        return rowsMax;
    }
}
