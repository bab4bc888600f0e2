@NullMarked
package io.synap.server.core.quota;

import org.jspecify.annotations.NullMarked;
