package io.synap.engine.index;

/** An object whose name never changes. */
public interface NameTableEntry {
    /** Returns the name. The array must not be modified. */
    byte[] name();
}
