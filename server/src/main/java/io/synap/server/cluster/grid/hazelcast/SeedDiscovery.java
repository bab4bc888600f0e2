package io.synap.server.cluster.grid.hazelcast;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.properties.PropertyDefinition;
import com.hazelcast.logging.ILogger;
import com.hazelcast.spi.discovery.AbstractDiscoveryStrategy;
import com.hazelcast.spi.discovery.DiscoveryNode;
import com.hazelcast.spi.discovery.DiscoveryStrategy;
import com.hazelcast.spi.discovery.DiscoveryStrategyFactory;
import com.hazelcast.spi.discovery.SimpleDiscoveryNode;
import io.synap.server.cluster.grid.GridSeeds;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies Hazelcast with all addresses of the seeds, resolved again for each attempt; Hazelcast's own list uses only
 * one address per name. It adds the addresses of recent members, so that a partition heals even if the seeds are gone.
 * Thread-safe.
 */
final class SeedDiscovery implements DiscoveryStrategyFactory {
    private static final Logger LOG = LoggerFactory.getLogger(SeedDiscovery.class);
    private static final long RECENT_NANOS = TimeUnit.HOURS.toNanos(4);
    private static final int RECENT_MAX = 256;

    private final List<String> seeds;

    /** When each address last belonged to a member, the oldest first. Guarded by this. */
    private final LinkedHashMap<Address, Long> recent = new LinkedHashMap<>();

    SeedDiscovery(List<String> seeds) {
        this.seeds = seeds;
    }

    synchronized void remember(Address member) {
        recent.putLast(member, System.nanoTime());
        if (recent.size() > RECENT_MAX) {
            recent.pollFirstEntry();
        }
    }

    private synchronized Set<Address> recent() {
        recent.values().removeIf(seenNanos -> System.nanoTime() - seenNanos > RECENT_NANOS);
        return new LinkedHashSet<>(recent.keySet());
    }

    private List<DiscoveryNode> candidates() {
        Set<Address> addresses = new LinkedHashSet<>();
        for (String seed : seeds) {
            try {
                GridSeeds.resolve(seed)
                        .forEach(address -> addresses.add(new Address(address.getAddress(), address.getPort())));
            } catch (UnknownHostException e) {
                LOG.debug("the seed {} is not in DNS", seed, e);
            }
        }
        addresses.addAll(recent());
        return addresses.stream().<DiscoveryNode>map(SimpleDiscoveryNode::new).toList();
    }

    @Override
    @SuppressWarnings("rawtypes") // Hazelcast's signature
    public DiscoveryStrategy newDiscoveryStrategy(
            DiscoveryNode self, ILogger logger, Map<String, Comparable> properties) {
        return new AbstractDiscoveryStrategy(logger, properties) {
            @Override
            public Iterable<DiscoveryNode> discoverNodes() {
                return candidates();
            }
        };
    }

    @Override
    public Class<? extends DiscoveryStrategy> getDiscoveryStrategyType() {
        return AbstractDiscoveryStrategy.class;
    }

    @Override
    public Collection<PropertyDefinition> getConfigurationProperties() {
        return List.of();
    }
}
