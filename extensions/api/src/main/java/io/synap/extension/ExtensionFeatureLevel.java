package io.synap.extension;

/** Guards what an earlier version of the server could not read, during a rolling upgrade. Thread-safe. */
public interface ExtensionFeatureLevel {
    /** Called before something of this level is stored. It throws FEATURE_NOT_READY if a member may not understand it. */
    void use(int level);
}
