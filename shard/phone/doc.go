// Package phone tells people's phones of messages that they have not seen.
//
// Calls collects what is for one person, and forgets it once the person looks at a client. What is left after a pause
// becomes one Notice, which a Poster posts to the topic that the person has named, if its host is among the Hosts of the
// cluster's operators. Who calls whom, and which shard collects it, is not its job.
//
// Nobody hears of a message twice: Calls is in memory alone, and whoever takes something out of it, to post it or to
// pass it on to another shard, tries that once. A notification is retried only if it certainly was not delivered: the
// server rate limited it, or it was never posted.
package phone
