@NullMarked
package io.synap.server.data.audit;

import org.jspecify.annotations.NullMarked;
