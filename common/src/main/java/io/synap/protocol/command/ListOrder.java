package io.synap.protocol.command;

/** The order of the pages that the HTTP transport adds to a list. */
public enum ListOrder {
    /** Offset pagination in the handler's order. */
    INDEX,
    /** Keyset pagination by the items' unique integer {@code id}, so concurrent changes neither skip nor repeat an item. */
    ID_ASCENDING,
    /** Like {@link #ID_ASCENDING}, with the highest id first. */
    ID_DESCENDING
}
