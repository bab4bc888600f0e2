package io.synap.server.control.account.oidc;

import java.io.IOException;
import java.net.URI;

/** Downloads the documents of an identity provider. Confined to the thread of {@link JwksCache}. */
public interface DocumentFetcher extends AutoCloseable {
    /** Returns the body of a successful GET. It blocks, and limits the time and the size. */
    byte[] get(URI url) throws IOException, InterruptedException;

    @Override
    void close();
}
