package io.synap.server.config;

import io.netty.util.internal.PlatformDependent;
import java.util.OptionalInt;

/** The section {@code server}. */
@ConfigSection("The process.")
public record ServerConfig(
        @Setting(
                value = "auto",
                range = "1..256",
                about = "Number of event loop threads; auto uses one for every two cores, and at most one for "
                        + "every 32 MB of direct memory.")
        OptionalInt eventLoops,

        @Setting(value = "auto", about = "Netty transport; auto uses epoll if it can be loaded, else nio.")
        Transport transport) {

    /** The number of event loops. */
    public int eventLoopCount() {
        return eventLoops.orElseGet(() -> DirectMemory.autoEventLoops(
                Runtime.getRuntime().availableProcessors(), PlatformDependent.maxDirectMemory()));
    }
}
