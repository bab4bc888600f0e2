@NullMarked
package io.synap.server.cluster.membership;

import org.jspecify.annotations.NullMarked;
