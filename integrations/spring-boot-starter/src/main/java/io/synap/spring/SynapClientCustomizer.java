package io.synap.spring;

import io.synap.client.ClientOptions;

/** A bean that changes the client's options after the properties are applied. It is called once, at startup. */
@FunctionalInterface
public interface SynapClientCustomizer {
    void customize(ClientOptions options);
}
