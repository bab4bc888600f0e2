package io.synap.extension;

/** Gates storage formats that older servers cannot read during a rolling upgrade. Thread-safe. */
public interface ExtensionFeatureLevel {
    /**
     * Call before storing data that requires this feature level. Throws FEATURE_NOT_READY if a cluster member may not
     * support it.
     */
    void use(int level);
}
