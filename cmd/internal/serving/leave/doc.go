// Package leave is the command that removes a stopped replica from its consumer groups.
package leave
