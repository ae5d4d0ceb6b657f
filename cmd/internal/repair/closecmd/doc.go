// Package closecmd is the commands close and remove, which correct the deliveries that the user names.
package closecmd
