package io.synap.protocol.wire;

/** The steps of {@code transaction.run} that are no commands of the catalogue. Stateless. */
public final class TransactionSteps {
    /** A condition. The transaction aborts unless it holds. */
    public static final String REQUIRE = "transaction.require";

    private TransactionSteps() {}
}
