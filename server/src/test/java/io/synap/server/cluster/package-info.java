@NullMarked
package io.synap.server.cluster;

import org.jspecify.annotations.NullMarked;
