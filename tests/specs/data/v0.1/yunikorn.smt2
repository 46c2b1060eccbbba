; Certificate of gangproof: yunikorn edition=seed apps=2 size=1 nodes=1 capacity=2 queues=one_leaf quota=4 leaf_quota=0 timers=slow policy=fifo reject_fair=true gate=fits
;
; Properties proved for runs of any length: node_capacity.
; They are inductive over 1 step.
;
; An SMT solver answers unsat to every check in this file. gangproof verify-certificate also regenerates
; the states, steps and properties from the spec, and compares them. Comments are not checked.
(set-logic QF_LIA)
(set-info :gangproof-certificate "1")
(set-info :spec "yunikorn")
(set-info :parameter "edition=seed")
(set-info :parameter "apps=2")
(set-info :parameter "size=1")
(set-info :parameter "nodes=1")
(set-info :parameter "capacity=2")
(set-info :parameter "queues=one_leaf")
(set-info :parameter "quota=4")
(set-info :parameter "leaf_quota=0")
(set-info :parameter "timers=slow")
(set-info :parameter "policy=fifo")
(set-info :parameter "reject_fair=true")
(set-info :parameter "gate=fits")
(set-info :claim "node_capacity")
(set-info :k "1")

; Values by name.
(define-fun AppState.NEW () Int 0)
(define-fun AppState.ACCEPTED () Int 1)
(define-fun AppState.RUNNING () Int 2)
(define-fun AppState.WAITING () Int 3)
(define-fun AppState.COMPLETED () Int 4)
(define-fun AppState.KILLED () Int 5)
(define-fun AppState.REJECTED () Int 6)

; The cells of state 0.
(declare-const |state[app1]| Int)
(declare-const |state[app2]| Int)
(declare-const |asks[app1]| Int)
(declare-const |asks[app2]| Int)
(declare-const |real_asks[app1]| Int)
(declare-const |real_asks[app2]| Int)
(declare-const |released[app1]| Int)
(declare-const |released[app2]| Int)
(declare-const |late[app1]| Bool)
(declare-const |late[app2]| Bool)
(declare-const |placeholders[app1, node1]| Int)
(declare-const |placeholders[app2, node1]| Int)
(declare-const |replacing[app1, node1]| Int)
(declare-const |replacing[app2, node1]| Int)
(declare-const |releasing[app1, node1]| Int)
(declare-const |releasing[app2, node1]| Int)
(declare-const |reals[app1, node1]| Int)
(declare-const |reals[app2, node1]| Int)

; Each has a value of its domain. A step that leaves it is a fault: see values_in_range.
(assert
  (and
    (<= 0 |state[app1]| 6)
    (<= 0 |state[app2]| 6)
    (<= 0 |asks[app1]| 1)
    (<= 0 |asks[app2]| 1)
    (<= 0 |real_asks[app1]| 1)
    (<= 0 |real_asks[app2]| 1)
    (<= 0 |released[app1]| 1)
    (<= 0 |released[app2]| 1)
    (<= 0 |placeholders[app1, node1]| 1)
    (<= 0 |placeholders[app2, node1]| 1)
    (<= 0 |replacing[app1, node1]| 1)
    (<= 0 |replacing[app2, node1]| 1)
    (<= 0 |releasing[app1, node1]| 1)
    (<= 0 |releasing[app2, node1]| 1)
    (<= 0 |reals[app1, node1]| 1)
    (<= 0 |reals[app2, node1]| 1)))

; The cells of state 1, which have '.
(declare-const |state[app1]'| Int)
(declare-const |state[app2]'| Int)
(declare-const |asks[app1]'| Int)
(declare-const |asks[app2]'| Int)
(declare-const |real_asks[app1]'| Int)
(declare-const |real_asks[app2]'| Int)
(declare-const |released[app1]'| Int)
(declare-const |released[app2]'| Int)
(declare-const |late[app1]'| Bool)
(declare-const |late[app2]'| Bool)
(declare-const |placeholders[app1, node1]'| Int)
(declare-const |placeholders[app2, node1]'| Int)
(declare-const |replacing[app1, node1]'| Int)
(declare-const |replacing[app2, node1]'| Int)
(declare-const |releasing[app1, node1]'| Int)
(declare-const |releasing[app2, node1]'| Int)
(declare-const |reals[app1, node1]'| Int)
(declare-const |reals[app2, node1]'| Int)

; Each has a value of its domain. A step that leaves it is a fault: see values_in_range.
(assert
  (and
    (<= 0 |state[app1]'| 6)
    (<= 0 |state[app2]'| 6)
    (<= 0 |asks[app1]'| 1)
    (<= 0 |asks[app2]'| 1)
    (<= 0 |real_asks[app1]'| 1)
    (<= 0 |real_asks[app2]'| 1)
    (<= 0 |released[app1]'| 1)
    (<= 0 |released[app2]'| 1)
    (<= 0 |placeholders[app1, node1]'| 1)
    (<= 0 |placeholders[app2, node1]'| 1)
    (<= 0 |replacing[app1, node1]'| 1)
    (<= 0 |replacing[app2, node1]'| 1)
    (<= 0 |releasing[app1, node1]'| 1)
    (<= 0 |releasing[app2, node1]'| 1)
    (<= 0 |reals[app1, node1]'| 1)
    (<= 0 |reals[app2, node1]'| 1)))

; The initial states.
(define-fun |the start| () Bool
  (and
    (= |state[app1]| AppState.NEW)
    (= |state[app2]| AppState.NEW)
    (= |asks[app1]| 0)
    (= |asks[app2]| 0)
    (= |real_asks[app1]| 0)
    (= |real_asks[app2]| 0)
    (= |released[app1]| 0)
    (= |released[app2]| 0)
    (= |late[app1]| false)
    (= |late[app2]| false)
    (= |placeholders[app1, node1]| 0)
    (= |placeholders[app2, node1]| 0)
    (= |replacing[app1, node1]| 0)
    (= |replacing[app2, node1]| 0)
    (= |releasing[app1, node1]| 0)
    (= |releasing[app2, node1]| 0)
    (= |reals[app1, node1]| 0)
    (= |reals[app2, node1]| 0)))

; Shared expressions, in state 0.
(define-fun |shared 1| () Bool
  (<
    (+
      (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|)
      (+ (+ (+ |placeholders[app2, node1]| |replacing[app2, node1]|) |releasing[app2, node1]|) |reals[app2, node1]|))
    2))
(define-fun |shared 2| () Bool
  (>=
    3
    (+
      (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|)
      (+ (+ (+ |placeholders[app2, node1]| |replacing[app2, node1]|) |releasing[app2, node1]|) |reals[app2, node1]|))))

; Guards of the actions, in state 0.
(define-fun |can submit(app1)| () Bool (= |state[app1]| AppState.NEW))
(define-fun |can submit(app2)| () Bool (and (not (= |state[app1]| AppState.NEW)) (= |state[app2]| AppState.NEW)))
(define-fun |can allocate_placeholder(app1, node1)| () Bool
  (and
    (= |asks[app1]| 1)
    (= |state[app1]| AppState.ACCEPTED)
    (= |releasing[app1, node1]| 0)
    |shared 1|
    |shared 2|
    (or (= |asks[app1]| 0) |shared 2|)))
(define-fun |can allocate_placeholder(app2, node1)| () Bool
  (and
    (= |asks[app2]| 1)
    (not (= |asks[app1]| 1))
    |shared 1|
    |shared 2|
    (= |state[app2]| AppState.ACCEPTED)
    (= |releasing[app2, node1]| 0)
    (or (= |asks[app2]| 0) |shared 2|)))
(define-fun |can replace(app1, node1)| () Bool
  (and
    (= |asks[app1]| 0)
    (or (= |state[app1]| AppState.RUNNING) (= |state[app1]| AppState.WAITING) (= |state[app1]| AppState.ACCEPTED))
    (= |placeholders[app1, node1]| 1)))
(define-fun |can replace(app2, node1)| () Bool
  (and
    (= |asks[app2]| 0)
    (or (= |state[app2]| AppState.RUNNING) (= |state[app2]| AppState.WAITING) (= |state[app2]| AppState.ACCEPTED))
    (= |placeholders[app2, node1]| 1)))
(define-fun |can confirm_on_same_node(app1, node1)| () Bool (= |replacing[app1, node1]| 1))
(define-fun |can confirm_on_same_node(app2, node1)| () Bool (= |replacing[app2, node1]| 1))
(define-fun |can confirm_unschedulable(app1, node1)| () Bool (= |replacing[app1, node1]| 1))
(define-fun |can confirm_unschedulable(app2, node1)| () Bool (= |replacing[app2, node1]| 1))
(define-fun |can finish_pod(app1, node1)| () Bool (and (= |state[app1]| AppState.RUNNING) (= |reals[app1, node1]| 1)))
(define-fun |can finish_pod(app2, node1)| () Bool (and (= |state[app2]| AppState.RUNNING) (= |reals[app2, node1]| 1)))
(define-fun |can complete(app1)| () Bool
  (and
    (= |state[app1]| AppState.WAITING)
    (= (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) 0)))
(define-fun |can complete(app2)| () Bool
  (and
    (= |state[app2]| AppState.WAITING)
    (= (+ (+ |placeholders[app2, node1]| |replacing[app2, node1]|) |releasing[app2, node1]|) 0)))
(define-fun |can allocate_real(app1, node1)| () Bool
  (and |shared 1| |shared 2| (= |real_asks[app1]| 1) (= |placeholders[app1, node1]| 0)))
(define-fun |can allocate_real(app2, node1)| () Bool
  (and |shared 1| |shared 2| (= |real_asks[app2]| 1) (= |placeholders[app2, node1]| 0)))

; Claim node_capacity (always), of state 0.
(define-fun |claim node_capacity| () Bool
  (>=
    2
    (+
      (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|)
      (+ (+ (+ |placeholders[app2, node1]| |replacing[app2, node1]|) |releasing[app2, node1]|) |reals[app2, node1]|))))

; The invariant, in state 0.
(define-fun |the invariant| () Bool |claim node_capacity|)

; Steps from state 0: guard, writes and unchanged cells. Faulty steps are excluded.
(define-fun |step submit(app1)| () Bool
  (and
    |can submit(app1)|
    (= |state[app1]'| AppState.ACCEPTED)
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| 1)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step submit(app2)| () Bool
  (and
    |can submit(app2)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| AppState.ACCEPTED)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| 1)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step allocate_placeholder(app1, node1)| () Bool
  (and
    |can allocate_placeholder(app1, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| (+ |asks[app1]| (- 1)))
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| (+ |placeholders[app1, node1]| 1))
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step allocate_placeholder(app2, node1)| () Bool
  (and
    |can allocate_placeholder(app2, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| (+ |asks[app2]| (- 1)))
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| (+ |placeholders[app2, node1]| 1))
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step replace(app1, node1)| () Bool
  (and
    |can replace(app1, node1)|
    (= |state[app1]'| (ite (= |state[app1]| AppState.WAITING) AppState.RUNNING |state[app1]|))
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| (+ |placeholders[app1, node1]| (- 1)))
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| (+ |replacing[app1, node1]| 1))
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step replace(app2, node1)| () Bool
  (and
    |can replace(app2, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| (ite (= |state[app2]| AppState.WAITING) AppState.RUNNING |state[app2]|))
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| (+ |placeholders[app2, node1]| (- 1)))
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| (+ |replacing[app2, node1]| 1))
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step confirm_on_same_node(app1, node1)| () Bool
  (and
    |can confirm_on_same_node(app1, node1)|
    (= |state[app1]'| AppState.RUNNING)
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| (+ |released[app1]| 1))
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| (+ |replacing[app1, node1]| (- 1)))
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| (+ |reals[app1, node1]| 1))
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step confirm_on_same_node(app2, node1)| () Bool
  (and
    |can confirm_on_same_node(app2, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| AppState.RUNNING)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| (+ |released[app2]| 1))
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| (+ |replacing[app2, node1]| (- 1)))
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| (+ |reals[app2, node1]| 1))))
(define-fun |step confirm_unschedulable(app1, node1)| () Bool
  (and
    |can confirm_unschedulable(app1, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| (+ |real_asks[app1]| 1))
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| (+ |released[app1]| 1))
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| (+ |replacing[app1, node1]| (- 1)))
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step confirm_unschedulable(app2, node1)| () Bool
  (and
    |can confirm_unschedulable(app2, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| (+ |real_asks[app2]| 1))
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| (+ |released[app2]| 1))
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| (+ |replacing[app2, node1]| (- 1)))
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step finish_pod(app1, node1)| () Bool
  (and
    |can finish_pod(app1, node1)|
    (=
      |state[app1]'|
      (ite
        (and (= |real_asks[app1]| 0) (= |replacing[app1, node1]| 0) (= |reals[app1, node1]| 1))
        AppState.WAITING
        AppState.RUNNING))
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| (+ |reals[app1, node1]| (- 1)))
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step finish_pod(app2, node1)| () Bool
  (and
    |can finish_pod(app2, node1)|
    (= |state[app1]'| |state[app1]|)
    (=
      |state[app2]'|
      (ite
        (and (= |real_asks[app2]| 0) (= |replacing[app2, node1]| 0) (= |reals[app2, node1]| 1))
        AppState.WAITING
        AppState.RUNNING))
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| (+ |reals[app2, node1]| (- 1)))))
(define-fun |step complete(app1)| () Bool
  (and
    |can complete(app1)|
    (= |state[app1]'| AppState.COMPLETED)
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| false)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step complete(app2)| () Bool
  (and
    |can complete(app2)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| AppState.COMPLETED)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| false)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step allocate_real(app1, node1)| () Bool
  (and
    |can allocate_real(app1, node1)|
    (= |state[app1]'| AppState.RUNNING)
    (= |state[app2]'| |state[app2]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| (+ |real_asks[app1]| (- 1)))
    (= |real_asks[app2]'| |real_asks[app2]|)
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| (+ |reals[app1, node1]| 1))
    (= |reals[app2, node1]'| |reals[app2, node1]|)))
(define-fun |step allocate_real(app2, node1)| () Bool
  (and
    |can allocate_real(app2, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |state[app2]'| AppState.RUNNING)
    (= |asks[app1]'| |asks[app1]|)
    (= |asks[app2]'| |asks[app2]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |real_asks[app2]'| (+ |real_asks[app2]| (- 1)))
    (= |released[app1]'| |released[app1]|)
    (= |released[app2]'| |released[app2]|)
    (= |late[app1]'| |late[app1]|)
    (= |late[app2]'| |late[app2]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |placeholders[app2, node1]'| |placeholders[app2, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |replacing[app2, node1]'| |replacing[app2, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |releasing[app2, node1]'| |releasing[app2, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)
    (= |reals[app2, node1]'| (+ |reals[app2, node1]| 1))))
(define-fun |some step| () Bool
  (or
    |step submit(app1)|
    |step submit(app2)|
    |step allocate_placeholder(app1, node1)|
    |step allocate_placeholder(app2, node1)|
    |step replace(app1, node1)|
    |step replace(app2, node1)|
    |step confirm_on_same_node(app1, node1)|
    |step confirm_on_same_node(app2, node1)|
    |step confirm_unschedulable(app1, node1)|
    |step confirm_unschedulable(app2, node1)|
    |step finish_pod(app1, node1)|
    |step finish_pod(app2, node1)|
    |step complete(app1)|
    |step complete(app2)|
    |step allocate_real(app1, node1)|
    |step allocate_real(app2, node1)|))

; Shared expressions, in state 1.
(define-fun |shared 1'| () Bool
  (<
    (+
      (+ (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) |reals[app1, node1]'|)
      (+ (+ (+ |placeholders[app2, node1]'| |replacing[app2, node1]'|) |releasing[app2, node1]'|) |reals[app2, node1]'|))
    2))
(define-fun |shared 2'| () Bool
  (>=
    3
    (+
      (+ (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) |reals[app1, node1]'|)
      (+ (+ (+ |placeholders[app2, node1]'| |replacing[app2, node1]'|) |releasing[app2, node1]'|) |reals[app2, node1]'|))))

; Guards of the actions, in state 1.
(define-fun |can submit(app1)'| () Bool (= |state[app1]'| AppState.NEW))
(define-fun |can submit(app2)'| () Bool (and (not (= |state[app1]'| AppState.NEW)) (= |state[app2]'| AppState.NEW)))
(define-fun |can allocate_placeholder(app1, node1)'| () Bool
  (and
    (= |asks[app1]'| 1)
    (= |state[app1]'| AppState.ACCEPTED)
    (= |releasing[app1, node1]'| 0)
    |shared 1'|
    |shared 2'|
    (or (= |asks[app1]'| 0) |shared 2'|)))
(define-fun |can allocate_placeholder(app2, node1)'| () Bool
  (and
    (= |asks[app2]'| 1)
    (not (= |asks[app1]'| 1))
    |shared 1'|
    |shared 2'|
    (= |state[app2]'| AppState.ACCEPTED)
    (= |releasing[app2, node1]'| 0)
    (or (= |asks[app2]'| 0) |shared 2'|)))
(define-fun |can replace(app1, node1)'| () Bool
  (and
    (= |asks[app1]'| 0)
    (or (= |state[app1]'| AppState.RUNNING) (= |state[app1]'| AppState.WAITING) (= |state[app1]'| AppState.ACCEPTED))
    (= |placeholders[app1, node1]'| 1)))
(define-fun |can replace(app2, node1)'| () Bool
  (and
    (= |asks[app2]'| 0)
    (or (= |state[app2]'| AppState.RUNNING) (= |state[app2]'| AppState.WAITING) (= |state[app2]'| AppState.ACCEPTED))
    (= |placeholders[app2, node1]'| 1)))
(define-fun |can confirm_on_same_node(app1, node1)'| () Bool (= |replacing[app1, node1]'| 1))
(define-fun |can confirm_on_same_node(app2, node1)'| () Bool (= |replacing[app2, node1]'| 1))
(define-fun |can confirm_unschedulable(app1, node1)'| () Bool (= |replacing[app1, node1]'| 1))
(define-fun |can confirm_unschedulable(app2, node1)'| () Bool (= |replacing[app2, node1]'| 1))
(define-fun |can finish_pod(app1, node1)'| () Bool
  (and (= |state[app1]'| AppState.RUNNING) (= |reals[app1, node1]'| 1)))
(define-fun |can finish_pod(app2, node1)'| () Bool
  (and (= |state[app2]'| AppState.RUNNING) (= |reals[app2, node1]'| 1)))
(define-fun |can complete(app1)'| () Bool
  (and
    (= |state[app1]'| AppState.WAITING)
    (= (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) 0)))
(define-fun |can complete(app2)'| () Bool
  (and
    (= |state[app2]'| AppState.WAITING)
    (= (+ (+ |placeholders[app2, node1]'| |replacing[app2, node1]'|) |releasing[app2, node1]'|) 0)))
(define-fun |can allocate_real(app1, node1)'| () Bool
  (and |shared 1'| |shared 2'| (= |real_asks[app1]'| 1) (= |placeholders[app1, node1]'| 0)))
(define-fun |can allocate_real(app2, node1)'| () Bool
  (and |shared 1'| |shared 2'| (= |real_asks[app2]'| 1) (= |placeholders[app2, node1]'| 0)))

; Claim node_capacity (always), of state 1.
(define-fun |claim node_capacity'| () Bool
  (>=
    2
    (+
      (+ (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) |reals[app1, node1]'|)
      (+ (+ (+ |placeholders[app2, node1]'| |replacing[app2, node1]'|) |releasing[app2, node1]'|) |reals[app2, node1]'|))))

; The invariant, in state 1.
(define-fun |the invariant'| () Bool |claim node_capacity'|)

; Check (expected: unsat): the invariant holds initially.
(push 1)
(assert |the start|)
(assert (not |the invariant|))
(check-sat)
(pop 1)

; Check (expected: unsat): submit preserves the invariant.
(push 1)
(assert |the invariant|)
(assert (or |step submit(app1)| |step submit(app2)|))
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): allocate_placeholder preserves the invariant.
(push 1)
(assert |the invariant|)
(assert (or |step allocate_placeholder(app1, node1)| |step allocate_placeholder(app2, node1)|))
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): replace preserves the invariant.
(push 1)
(assert |the invariant|)
(assert (or |step replace(app1, node1)| |step replace(app2, node1)|))
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): confirm_on_same_node preserves the invariant.
(push 1)
(assert |the invariant|)
(assert (or |step confirm_on_same_node(app1, node1)| |step confirm_on_same_node(app2, node1)|))
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): confirm_unschedulable preserves the invariant.
(push 1)
(assert |the invariant|)
(assert (or |step confirm_unschedulable(app1, node1)| |step confirm_unschedulable(app2, node1)|))
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): finish_pod preserves the invariant.
(push 1)
(assert |the invariant|)
(assert (or |step finish_pod(app1, node1)| |step finish_pod(app2, node1)|))
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): complete preserves the invariant.
(push 1)
(assert |the invariant|)
(assert (or |step complete(app1)| |step complete(app2)|))
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): allocate_real preserves the invariant.
(push 1)
(assert |the invariant|)
(assert (or |step allocate_real(app1, node1)| |step allocate_real(app2, node1)|))
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): the invariant implies node_capacity.
(push 1)
(assert |the invariant|)
(assert (not |claim node_capacity|))
(check-sat)
(pop 1)
