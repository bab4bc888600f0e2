package io.synap.extension.tokenbudget;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.stream.Stream;

/** The level of detail that a reader wants. Immutable. */
public enum OutputDetailLevel implements LowerCaseEnum {
    MINIMAL(800, 80, 10),
    STANDARD(4000, 200, 40),
    FULL(10_000, 4000, 100);

    /** In their order. */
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

    /** The budget of one answer. */
    public int tokensMax() {
        return tokensMax;
    }

    /** Longer texts in an answer are cut. */
    public int textTokensMax() {
        return textTokensMax;
    }

    /** The limit on a list's fetched rows, and on the members of an array or object in a row. */
    public int rowsMax() {
        return rowsMax;
    }
}
