@NullMarked
package io.synap.server.core.notify;

import org.jspecify.annotations.NullMarked;
