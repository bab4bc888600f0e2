package io.synap.server.data.feed;

/** The properties of a change by which readers select it. Valid until its source moves to the next change. */
interface ChangeHeader {
    ChangedObjectType objectType();

    boolean affectsDatabaseZero();

    /** Whether the change affects one named object, rather than a whole database or the system. */
    boolean hasName();

    /** The native address of the name. */
    long nameAddress();

    int nameLength();
}
