/* SPDX-License-Identifier: BSL-1.0
 *
 * Three nodes found a cluster together, each started with `expect` 3. Node 0 has the smallest name.
 * A message may arrive arbitrarily late, even after its sender has lost its data. README.md beside
 * this file lists the rules and the omissions.
 *
 *   -DTERMS=3          terms that a founder may claim; ordinary elections may use one more
 *   -DLOSSES=2         nodes that restart without their data
 *   -DNO_VOTES         a bug: nodes do not vote for the founder before it makes a configuration
 *   -DLED_VOTES        a bug: a node whose log has an entry of a leader votes for a founder
 *   -DNEW_CLUSTER      a bug: a founder ignores the cluster that the other nodes have stored
 *   -DEARLY_START      a bug: two stored copies of the configuration are enough
 *   -DANY_LOSS         a bug: a founder replaces any number of lost members
 *   -DFORGOTTEN_LOSS   a bug: a founder counts only the members that it replaces itself
 */
#ifndef TERMS
#define TERMS 3
#endif
#ifndef LOSSES
#define LOSSES 2
#endif

#define BIT(n) (1 << (n))
#define MADE 4     /* maximum number of configurations */
#define ORDINARY 7 /* `voted` after an ordinary election */

/* A node gets a new id when it loses its data. */
byte id[3];
byte losses;

/* `voted` is 1 + the id of the founder that has the node's vote in `term`.
 * `first` is the newest configuration in the log, or 0.
 * `led` is the term of the newest entry of a leader, or 0.
 * `starts` is true if the node may campaign without an entry of a leader. */
byte term[3];
byte voted[3];
byte first[3];
byte led[3];
bool starts[3];

/* `claim` is the newest term that each id of node 0 has claimed. For the current claim, `voter` is
 * 1 + the id of each voter, and `had` is the configuration that this voter had stored. */
byte claim[3];
byte voter[3];
byte had[3];

/* Configurations in the order in which they were made. */
byte made;
byte at[MADE + 1];       /* term */
byte zero[MADE + 1];     /* the id of each member */
byte one[MADE + 1];
byte two[MADE + 1];
byte cluster[MADE + 1];
byte replaced[MADE + 1]; /* members lost before it was made */
byte stored[MADE + 1];   /* nodes that have reported it as stored */
bool wrote[MADE + 1];    /* a leader has committed an entry */
byte clusters;

byte leader[6];          /* by term: the configuration in the leader's log */
byte k;

#define ID_IN(c, i) (i == 0 -> zero[c] : (i == 1 -> one[c] : two[c]))
#define LIVES(c, i) ((c) != 0 && ID_IN(c, i) == id[i])
#define LIVING(c) (LIVES(c, 0) + LIVES(c, 1) + LIVES(c, 2))

/* -- invariants -------------------------------------------------------------------------------- */

#define LAST_TERM(i) (led[i] != 0 -> led[i] : at[first[i]])
#define IS_AS_NEW(i, j) \
  (LAST_TERM(i) > LAST_TERM(j) || (LAST_TERM(i) == LAST_TERM(j) && (led[i] != 0) >= (led[j] != 0)))
#define CAN_LEAD(i, j) \
  (led[i] != 0 && LIVES(first[i], i) && LIVES(first[i], j) && IS_AS_NEW(i, j))
#define SAME_MEMBERS(i, j) (led[i] == 0 || led[j] == 0 || first[i] == first[j])
#define SAME_CLUSTER(i, j) \
  (first[i] == 0 || first[j] == 0 || cluster[first[i]] == cluster[first[j]])

inline check() {
  /* one cluster (B1) */
  assert(SAME_CLUSTER(0, 1) && SAME_CLUSTER(0, 2) && SAME_CLUSTER(1, 2));
  assert(SAME_MEMBERS(0, 1) && SAME_MEMBERS(0, 2) && SAME_MEMBERS(1, 2));
  /* a cluster that has had a leader can elect another one, while a majority is left */
  k = (led[0] != 0 -> first[0] : (led[1] != 0 -> first[1] : (led[2] != 0 -> first[2] : 0)));
  assert(k == 0 || LIVING(k) < 2 || CAN_LEAD(0, 1) || CAN_LEAD(0, 2) || CAN_LEAD(1, 0) ||
         CAN_LEAD(1, 2) || CAN_LEAD(2, 0) || CAN_LEAD(2, 1));
  k = 0
}

/* A cluster that has data is never replaced while one of its members is left (B2). */
inline check_complete(c) {
  for (k : 1 .. made) {
    assert(stored[c] != 7 || k == c || !wrote[k] || LIVING(k) == 0)
  }
  k = 0
}

/* -- the founder ------------------------------------------------------------------------------- */

inline forget_votes() {
  voter[1] = 0; voter[2] = 0; had[1] = 0; had[2] = 0
}

#define CLAIM \
  :: d_step { i == 0 && led[0] == 0 && term[0] < TERMS -> \
       term[0]++; voted[0] = 1 + id[0]; claim[id[0]] = term[0]; starts[0] = false; \
       forget_votes() }

/* The newest configuration that one of the nodes has stored. */
#define NEWER(a, b) (at[a] >= at[b] -> a : b)
#define NEWEST NEWER(first[0], NEWER(had[1], had[2]))
#define LOST(c) \
  ((c) == 0 -> 0 : (zero[c] != id[0]) + (one[c] != voter[1] - 1) + (two[c] != voter[2] - 1))
#if defined(ANY_LOSS)
#define REPLACED(c) 0
#elif defined(FORGOTTEN_LOSS)
#define REPLACED(c) LOST(c)
#else
#define REPLACED(c) (replaced[c] + LOST(c))
#endif

#define MAKE \
  :: d_step { i == 0 && led[0] == 0 && voted[0] == 1 + id[0] && voter[1] != 0 && voter[2] != 0 && \
              at[first[0]] < term[0] && made < MADE && REPLACED(NEWEST) < 2 -> \
       k = NEWEST; \
       made++; \
       at[made] = term[0]; \
       zero[made] = id[0]; one[made] = voter[1] - 1; two[made] = voter[2] - 1; \
       replaced[made] = REPLACED(k); \
       if \
       :: INHERITS(k) -> cluster[made] = cluster[k] \
       :: else -> clusters++; cluster[made] = clusters \
       fi; \
       first[0] = made; stored[made] = BIT(0); \
       forget_votes(); \
       check() }
#ifdef NEW_CLUSTER
#define INHERITS(c) false
#else
#define INHERITS(c) ((c) != 0)
#endif

/* -- the other nodes --------------------------------------------------------------------------- */

/* Node i votes for the founder `who` in the term that this founder has claimed. */
#define VOTE(who) \
  :: d_step { i != 0 && claim[who] > term[i] && MAY_VOTE(i) -> \
       term[i] = claim[who]; voted[i] = 1 + who; starts[i] = false; \
       if \
       :: who == id[0] && voted[0] == 1 + who && term[0] == term[i] -> \
            voter[i] = 1 + id[i]; had[i] = first[i] \
       :: else \
       fi }
#ifdef LED_VOTES
#define MAY_VOTE(i) true
#else
#define MAY_VOTE(i) (led[i] == 0)
#endif

#define STORE(c) \
  :: d_step { i != 0 && (c) <= made && led[i] == 0 && LIVES(c, i) && at[c] > at[first[i]] && \
              HAS_VOTED(i, c) -> \
       first[i] = c; stored[c] = stored[c] | BIT(i); \
       check_complete(c); \
       check() }
#ifdef NO_VOTES
#define HAS_VOTED(i, c) true
#else
#define HAS_VOTED(i, c) (term[i] == at[c] && voted[i] == 1 + zero[c])
#endif

#define START \
  :: d_step { first[i] != 0 && led[i] == 0 && !starts[i] && term[i] == at[first[i]] && \
              ENOUGH(stored[first[i]]) -> \
       starts[i] = true }
#ifdef EARLY_START
#define ENOUGH(nodes) ((nodes) != 0 && (nodes) != BIT(0))
#else
#define ENOUGH(nodes) ((nodes) == 7)
#endif

/* -- Raft -------------------------------------------------------------------------------------- */

/* Nodes i and j elect node i. It appends an entry of its term. */
#define HIGHER(a, b) (a > b -> a : b)
#define ELECT(j) \
  :: d_step { i != j && (starts[i] || led[i] != 0) && LIVES(first[i], i) && LIVES(first[i], j) && \
              IS_AS_NEW(i, j) && HIGHER(term[i], term[j]) <= TERMS -> \
       term[i] = HIGHER(term[i], term[j]) + 1; term[j] = term[i]; \
       voted[i] = ORDINARY; voted[j] = ORDINARY; \
       led[i] = term[i]; leader[term[i]] = first[i]; starts[i] = false; \
       check() }

/* The log of the leader of term t reaches node i. */
#define APPEND(t) \
  :: d_step { LIVES(leader[t], i) && t >= term[i] && led[i] < t -> \
       voted[i] = (t > term[i] -> ORDINARY : voted[i]); \
       term[i] = t; first[i] = leader[t]; led[i] = t; starts[i] = false; \
       if \
       :: (LIVES(leader[t], 0) && led[0] == t) + (LIVES(leader[t], 1) && led[1] == t) + \
          (LIVES(leader[t], 2) && led[2] == t) >= 2 -> \
            wrote[leader[t]] = true; \
            assert(stored[leader[t]] == 7)  /* all have the configuration */ \
       :: else \
       fi; \
       check() }

/* -- faults ------------------------------------------------------------------------------------ */

#define LOSE_DATA \
  :: d_step { losses < LOSSES && id[i] < 2 -> \
       losses++; id[i]++; term[i] = 0; voted[i] = 0; first[i] = 0; led[i] = 0; \
       restart(); \
       check() }
#define RESTART \
  :: d_step { starts[i] || (i == 0 && (voter[1] != 0 || voter[2] != 0)) -> restart() }

inline restart() {
  starts[i] = false;
  if
  :: i == 0 -> forget_votes()
  :: else
  fi
}

active [3] proctype node() {
  byte i = _pid;
end:
  do
  CLAIM
  MAKE
  VOTE(0) VOTE(1) VOTE(2)
  STORE(1) STORE(2) STORE(3) STORE(4)
  START
  ELECT(0) ELECT(1) ELECT(2)
  APPEND(1) APPEND(2) APPEND(3) APPEND(4) APPEND(5)
  LOSE_DATA
  RESTART
  od
}
