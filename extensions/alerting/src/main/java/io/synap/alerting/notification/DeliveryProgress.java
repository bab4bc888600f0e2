package io.synap.alerting.notification;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks which recipients or events of one notification need no retry. This state is lost in a failover, after which
 * they are sent again. Confined to one thread.
 */
final class DeliveryProgress {
    final Set<String> done = new HashSet<>();

    /** Why recipients were refused permanently. */
    final List<String> refusals = new ArrayList<>();
}
