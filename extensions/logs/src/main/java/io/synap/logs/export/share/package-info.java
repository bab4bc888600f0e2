/** Share links, which show the report of an analysis to people without a login. */
@NullMarked
package io.synap.logs.export.share;

import org.jspecify.annotations.NullMarked;
