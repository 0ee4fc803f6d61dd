/* SPDX-License-Identifier: BSL-1.0
 *
 * Three nodes are each other's seeds, and all are started with `found` set. At any time a node may
 * restart with an empty directory. README.md beside this file lists the omissions.
 *
 *   -DLATE_REPORTS     a founder may receive the report of a cluster that is lost by then
 *   -DSILENCE_AGREES   a bug: a founder does not wait for the replies of its seeds
 *   -DOLD_REPLIES      a bug: a reply never expires
 *   -DFIRST_REPLY      a bug: one reply of each seed is enough
 *   -DBOTH_GO_ON       a bug: a founder does not wait for founders with smaller ids
 *   -DSECOND_HAND      a bug: a founder gives up when a node that is not a member reports a cluster
 *   -DLOST_CLUSTER     a bug: a node never forgets a lost cluster that it has begun to enter
 */

/* States of a node. */
#define ASKS 0    /* a founder that asks its seeds for a cluster */
#define ENTERS 1  /* has given up founding, and is not a member yet */
#define MEMBER 2

/* Nodes are numbered in the order of their ids. Sets of nodes are bits. */
#define BIT(n) (1 << (n))
#define OTHERS(i) (7 - BIT(i))

byte state[3];
byte cluster[3];    /* the cluster that the node is in or has begun to enter; 0: none */
byte replied[3];    /* seeds that have replied "no cluster" to the founder in this round */
bool second[3];     /* the founder is in its second round */
byte ahead[3];      /* founders with smaller ids, for which the founder waits */
byte silent[3];     /* founders in `ahead` without recent contact */
byte restarted[3];  /* seeds to which the founder has not connected since their restart */
bool told[3];       /* a report of a cluster is on its way to the founder */
bool calm;          /* from now on no message is lost and no node restarts */
byte k;

#define HOLDS(i, c) (state[i] == MEMBER && cluster[i] == (c))
#define IS_HELD(c) (HOLDS(0, c) || HOLDS(1, c) || HOLDS(2, c))
#define IS_KNOWN(c) (cluster[0] == (c) || cluster[1] == (c) || cluster[2] == (c))

/* -- the census -------------------------------------------------------------------------------- */

#ifdef SECOND_HAND
#define REPORTS_CLUSTER(j) (cluster[j] != 0)
#else
#define REPORTS_CLUSTER(j) (state[j] == MEMBER)
#endif
#ifdef LATE_REPORTS
#define RECEIVE_REPORT(i) told[i] = true
#else
#define RECEIVE_REPORT(i) give_up(i)
#endif

/* Founder i asks seed j and receives the reply. Of two founders, the one with the larger id waits.
 *
 * The first and the last reply of a seed are 2 s apart, and a reply expires after 1 s. So the last
 * replies of all seeds follow the first replies of all seeds. The model counts them in two rounds.
 */
#define ASK(i, j) \
  :: d_step { CAN_ASK(i, j) && REPORTS_CLUSTER(j) && !told[i] -> RECEIVE_REPORT(i) } \
  :: d_step { CAN_ASK(i, j) && cluster[j] == 0 && (replied[i] & BIT(j)) == 0 -> \
       replied[i] = replied[i] | BIT(j); \
       if \
       :: !second[i] && replied[i] == OTHERS(i) -> second[i] = true; replied[i] = 0 \
       :: else \
       fi; \
       if \
       :: state[j] == ASKS && (j) < (i) -> wait_for(i, j) \
       :: state[j] == ASKS && (j) > (i) -> wait_for(j, i) \
       :: else \
       fi }
#define CAN_ASK(i, j) (state[i] == ASKS && (restarted[i] & BIT(j)) == 0)

#define RECEIVE_LATE(i) \
  :: d_step { told[i] -> give_up(i) }

inline wait_for(who, smaller) {
  ahead[who] = ahead[who] | BIT(smaller);
  silent[who] = silent[who] & ~BIT(smaller)
}

inline stop_waiting(who, smaller) {
  ahead[who] = ahead[who] & ~BIT(smaller);
  silent[who] = silent[who] & ~BIT(smaller)
}

/* True if founders skip the first round. */
#ifdef FIRST_REPLY
#define AT_ONCE true
#else
#define AT_ONCE false
#endif

inline stop_asking(i) {
  replied[i] = 0; second[i] = AT_ONCE; ahead[i] = 0; silent[i] = 0; restarted[i] = 0;
  told[i] = false
}

inline give_up(i) {
  stop_asking(i);
  state[i] = ENTERS
}

/* Founder i connects to seed j after its restart, and drops all earlier replies of this seed. */
#define CONNECT(i, j) \
  :: d_step { (restarted[i] & BIT(j)) != 0 -> \
       restarted[i] = restarted[i] & ~BIT(j); \
       stop_waiting(i, j); \
       replied[i] = (second[i] && !AT_ONCE -> OTHERS(i) : replied[i]) & ~BIT(j); \
       second[i] = AT_ONCE }

/* -- time -------------------------------------------------------------------------------------- */

/* A founder is forgotten 3 s after its last contact. All replies from before that contact have
 * expired by then, because a reply expires after 1 s. */
#define PASS_TIME(i) \
  :: d_step { !calm && ((second[i] && replied[i] != 0) || silent[i] != ahead[i]) -> \
       silent[i] = ahead[i]; \
       expire(i) } \
  FORGET(i, 0) FORGET(i, 1) FORGET(i, 2)

/* The replies of the first round never expire. They only start the 2 s. */
#ifdef OLD_REPLIES
#define KEEPS_REPLIES(i) true
#else
#define KEEPS_REPLIES(i) !second[i]
#endif
inline expire(i) {
  replied[i] = (KEEPS_REPLIES(i) -> replied[i] : 0)
}

/* Once `calm` is set, a founder loses contact only with nodes that have stopped founding. */
#define FORGET(i, j) \
  :: d_step { !calm && (silent[i] & BIT(j)) != 0 -> stop_waiting(i, j) } \
  :: d_step { calm && (ahead[i] & BIT(j)) != 0 && state[j] != ASKS -> \
       stop_waiting(i, j); \
       expire(i) }

/* -- clusters ---------------------------------------------------------------------------------- */

#ifdef SILENCE_AGREES
#define ALL_AGREE(i) true
#else
#define ALL_AGREE(i) (second[i] && replied[i] == OTHERS(i))
#endif
#ifdef BOTH_GO_ON
#define GOES_FIRST(i) true
#else
#define GOES_FIRST(i) (ahead[i] == 0)
#endif

#define FOUND(i) \
  :: d_step { state[i] == ASKS && ALL_AGREE(i) && GOES_FIRST(i) -> \
       stop_asking(i); \
       state[i] = MEMBER; \
       cluster[i] = (!IS_KNOWN(1) -> 1 : (!IS_KNOWN(2) -> 2 : 3)); \
       assert(IS_HELD(1) + IS_HELD(2) + IS_HELD(3) == 1) }  /* one cluster (B1) */

/* Member j reports its cluster to node i. Later a member admits node i. */
#define ENTER(i, j) \
  :: d_step { state[i] == ENTERS && cluster[i] == 0 && state[j] == MEMBER -> \
       cluster[i] = cluster[j] } \
  :: d_step { state[i] == ENTERS && cluster[i] != 0 && HOLDS(j, cluster[i]) -> state[i] = MEMBER }

/* Node i finds no member of its cluster, and forgets the cluster. */
#ifdef LOST_CLUSTER
#define LOSE(i)
#else
#define LOSE(i) \
  :: d_step { state[i] == ENTERS && cluster[i] != 0 && (!calm || !IS_HELD(cluster[i])) -> \
       cluster[i] = 0 }
#endif

/* -- restarts ---------------------------------------------------------------------------------- */

/* Node i restarts under a new id, which may be smaller or larger than the old one. Nodes are
 * numbered in the order of their ids, so `renumber` puts them in order again. */
#define RESTART(i, renumber) \
  :: d_step { !calm -> \
       for (k : 0 .. 2) { \
         restarted[k] = (state[k] == ASKS -> restarted[k] | BIT(i) : 0) \
       } \
       start(i); \
       renumber; \
       k = 0 }
#define RESTART_ANY \
  RESTART(0, skip) RESTART(0, swap(0, 1)) RESTART(0, swap(0, 1); swap(1, 2)) \
  RESTART(1, skip) RESTART(1, swap(0, 1)) RESTART(1, swap(1, 2)) \
  RESTART(2, skip) RESTART(2, swap(1, 2)) RESTART(2, swap(1, 2); swap(0, 1))

inline start(i) {
  stop_asking(i);
  cluster[i] = 0;
  state[i] = ASKS
}

#define SWAP(what) k = what[a]; what[a] = what[b]; what[b] = k
#define SWAP_BITS(set) \
  set = (set & ~BIT(a) & ~BIT(b)) | (((set >> a) & 1) << b) | (((set >> b) & 1) << a)

inline swap(a, b) {
  SWAP(state); SWAP(cluster); SWAP(replied); SWAP(second);
  SWAP(ahead); SWAP(silent); SWAP(restarted); SWAP(told);
  for (k : 0 .. 2) {
    SWAP_BITS(replied[k]); SWAP_BITS(ahead[k]); SWAP_BITS(silent[k]); SWAP_BITS(restarted[k])
  }
}

#define FOUNDERS ((state[0] == ASKS) + 2 * (state[1] == ASKS) + 4 * (state[2] == ASKS))

/* Begins 3 s after the last fault: all nodes are connected, and old replies have expired. */
inline calm_down(i) {
  ahead[i] = ahead[i] & ~restarted[i] & FOUNDERS;
  replied[i] = 0; second[i] = AT_ONCE; silent[i] = 0; restarted[i] = 0
}

#define EACH(f) f(0) f(1) f(2)
#define EACH_PAIR(f) f(0, 1) f(0, 2) f(1, 0) f(1, 2) f(2, 0) f(2, 1)

active proctype nodes() {
  d_step { start(0); start(1); start(2) }
end:
  do
  EACH_PAIR(ASK)
  EACH(RECEIVE_LATE)
  EACH_PAIR(CONNECT)
  EACH(PASS_TIME)
  EACH(FOUND)
  EACH_PAIR(ENTER)
  EACH(LOSE)
  RESTART_ANY
  :: d_step { !calm -> calm = true; calm_down(0); calm_down(1); calm_down(2) }
  od
}

/* When nothing is left to do, there is a cluster, and all nodes are its members. */
active proctype watch() {
  timeout -> assert(state[0] == MEMBER && state[1] == MEMBER && state[2] == MEMBER)
}
