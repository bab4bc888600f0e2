package io.synap.server.core.extension;

import io.synap.extension.Extension;
import java.util.List;

/** Lists the extensions. {@code lifecycle} provides it as a service, because the command catalogue is static. Stateless. */
public interface ExtensionProvider {
    /** Returns the extensions in start order. */
    List<Extension> extensions();
}
