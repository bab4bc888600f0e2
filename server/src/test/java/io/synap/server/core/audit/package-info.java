@NullMarked
package io.synap.server.core.audit;

import org.jspecify.annotations.NullMarked;
