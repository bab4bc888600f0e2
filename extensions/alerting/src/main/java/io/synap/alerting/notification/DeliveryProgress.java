package io.synap.alerting.notification;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The recipients or events of one notification that need no further attempt. A failover forgets them, so they are sent again. Confined
 * to one thread.
 */
final class DeliveryProgress {
    final Set<String> done = new HashSet<>();

    /** Why recipients were refused permanently. */
    final List<String> refusals = new ArrayList<>();
}
