package io.synap.server.lifecycle.extension;

import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.value.RequestParameters;

/** A subscription to data of the extensions, which lies in one shard. Confined to one event loop. */
interface ExtensionSubscriptionSource extends SubscriptionSource {
    @Override
    default long shards(RequestParameters arguments) {
        return 1L << ExtensionHost.SHARD;
    }
}
