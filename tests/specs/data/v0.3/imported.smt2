; Certificate of gangproof: imported units=1
;
; Properties proved for runs of any length: quota_never_exceeded.
; They are inductive over 1 step.
;
; An SMT solver answers unsat to every check in this file. gangproof verify-certificate also regenerates
; the states, steps and properties from the spec, and compares them. Comments are not checked.
(set-logic QF_LIA)
(set-info :gangproof-certificate "1")
(set-info :spec "imported")
(set-info :parameter "units=1")
(set-info :claim "quota_never_exceeded")
(set-info :k "1")

; Values by name.
(define-fun AppState.NEW () Int 0)
(define-fun AppState.ACCEPTED () Int 1)
(define-fun AppState.RUNNING () Int 2)
(define-fun AppState.WAITING () Int 3)
(define-fun AppState.COMPLETED () Int 4)
(define-fun AppState.KILLED () Int 5)
(define-fun AppState.REJECTED () Int 6)
(define-fun AppState.SUSPENDED () Int 7)

; The cells of state 0.
(declare-const |state[app1]| Int)
(declare-const |asks[app1]| Int)
(declare-const |real_asks[app1]| Int)
(declare-const |released[app1]| Int)
(declare-const |late[app1]| Bool)
(declare-const |placeholders[app1, node1]| Int)
(declare-const |replacing[app1, node1]| Int)
(declare-const |releasing[app1, node1]| Int)
(declare-const |reals[app1, node1]| Int)

; Each has a value of its domain. A step that leaves it is a fault: see values_in_range.
(assert
  (and
    (<= 0 |state[app1]| 7)
    (<= 0 |asks[app1]| 2)
    (<= 0 |real_asks[app1]| 2)
    (<= 0 |released[app1]| 2)
    (<= 0 |placeholders[app1, node1]| 2)
    (<= 0 |replacing[app1, node1]| 2)
    (<= 0 |releasing[app1, node1]| 2)
    (<= 0 |reals[app1, node1]| 2)))

; The cells of state 1, which have '.
(declare-const |state[app1]'| Int)
(declare-const |asks[app1]'| Int)
(declare-const |real_asks[app1]'| Int)
(declare-const |released[app1]'| Int)
(declare-const |late[app1]'| Bool)
(declare-const |placeholders[app1, node1]'| Int)
(declare-const |replacing[app1, node1]'| Int)
(declare-const |releasing[app1, node1]'| Int)
(declare-const |reals[app1, node1]'| Int)

; Each has a value of its domain. A step that leaves it is a fault: see values_in_range.
(assert
  (and
    (<= 0 |state[app1]'| 7)
    (<= 0 |asks[app1]'| 2)
    (<= 0 |real_asks[app1]'| 2)
    (<= 0 |released[app1]'| 2)
    (<= 0 |placeholders[app1, node1]'| 2)
    (<= 0 |replacing[app1, node1]'| 2)
    (<= 0 |releasing[app1, node1]'| 2)
    (<= 0 |reals[app1, node1]'| 2)))

; The initial states.
(define-fun |the start| () Bool
  (and
    (= |state[app1]| AppState.NEW)
    (= |asks[app1]| 0)
    (= |real_asks[app1]| 0)
    (= |released[app1]| 0)
    (= |late[app1]| false)
    (= |placeholders[app1, node1]| 0)
    (= |replacing[app1, node1]| 0)
    (= |releasing[app1, node1]| 0)
    (= |reals[app1, node1]| 0)))

; Guards of the actions, in state 0.
(define-fun |can submit(app1)| () Bool (= |state[app1]| AppState.NEW))
(define-fun |can allocate_placeholder(app1, node1)| () Bool
  (and
    (< 0 |asks[app1]|)
    (< (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|) 2)
    (= |state[app1]| AppState.ACCEPTED)
    (= |releasing[app1, node1]| 0)
    (>=
      1
      (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|))
    (or
      (< |asks[app1]| 2)
      (>=
        0
        (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|)))))
(define-fun |can replace(app1, node1)| () Bool
  (and
    (= |asks[app1]| 0)
    (or (= |state[app1]| AppState.ACCEPTED) (= |state[app1]| AppState.RUNNING) (= |state[app1]| AppState.WAITING))
    (< 0 |placeholders[app1, node1]|)))
(define-fun |can confirm_on_same_node(app1, node1)| () Bool (< 0 |replacing[app1, node1]|))
(define-fun |can confirm_unschedulable(app1, node1)| () Bool (< 0 |replacing[app1, node1]|))
(define-fun |can replace_pending(app1, node1)| () Bool (and (< 0 |placeholders[app1, node1]|) (< 0 |real_asks[app1]|)))
(define-fun |can allocate_real(app1, node1)| () Bool
  (and
    (< (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|) 2)
    (>=
      1
      (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|))
    (< 0 |real_asks[app1]|)
    (= |placeholders[app1, node1]| 0)))
(define-fun |can finish_pod(app1, node1)| () Bool (and (= |state[app1]| AppState.RUNNING) (< 0 |reals[app1, node1]|)))
(define-fun |can clean_up(app1)| () Bool
  (and
    (= |releasing[app1, node1]| 0)
    (= |state[app1]| AppState.WAITING)
    (< 0 |placeholders[app1, node1]|)
    (= |replacing[app1, node1]| 0)))
(define-fun |can ask_late(app1)| () Bool (and (= |state[app1]| AppState.WAITING) |late[app1]|))
(define-fun |can complete(app1)| () Bool
  (and
    (= |state[app1]| AppState.WAITING)
    (= (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) 0)))
(define-fun |can placeholder_timeout(app1)| () Bool
  (and
    (< 0 |asks[app1]|)
    (= |state[app1]| AppState.ACCEPTED)
    (= |releasing[app1, node1]| 0)
    (= |replacing[app1, node1]| 0)
    (< 0 (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|))
    (< (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) 2)))
(define-fun |can confirm_ask_release(app1)| () Bool (and (< 0 |asks[app1]|) (< 0 |releasing[app1, node1]|)))
(define-fun |can confirm_release(app1, node1)| () Bool (and (= |asks[app1]| 0) (< 0 |releasing[app1, node1]|)))
(define-fun |can kill(app1)| () Bool (= |state[app1]| AppState.SUSPENDED))

; Claim quota_never_exceeded (always), of state 0.
(define-fun |claim quota_never_exceeded| () Bool
  (>= 2 (+ (+ (+ |placeholders[app1, node1]| |replacing[app1, node1]|) |releasing[app1, node1]|) |reals[app1, node1]|)))

; The invariant, in state 0.
(define-fun |the invariant| () Bool |claim quota_never_exceeded|)

; Steps from state 0: guard, writes and unchanged cells. Faulty steps are excluded.
(define-fun |step submit(app1)| () Bool
  (and
    |can submit(app1)|
    (= |state[app1]'| AppState.ACCEPTED)
    (= |asks[app1]'| 2)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step allocate_placeholder(app1, node1)| () Bool
  (and
    |can allocate_placeholder(app1, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |asks[app1]'| (+ |asks[app1]| (- 1)))
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| (+ |placeholders[app1, node1]| 1))
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step replace(app1, node1)| () Bool
  (and
    |can replace(app1, node1)|
    (= |state[app1]'| (ite (= |state[app1]| AppState.WAITING) AppState.RUNNING |state[app1]|))
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| (+ |placeholders[app1, node1]| (- 1)))
    (= |replacing[app1, node1]'| (+ |replacing[app1, node1]| 1))
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step confirm_on_same_node(app1, node1)| () Bool
  (and
    |can confirm_on_same_node(app1, node1)|
    (= |state[app1]'| AppState.RUNNING)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| (+ |released[app1]| 1))
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| (+ |replacing[app1, node1]| (- 1)))
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| (+ |reals[app1, node1]| 1))))
(define-fun |step confirm_unschedulable(app1, node1)| () Bool
  (and
    |can confirm_unschedulable(app1, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| (+ |real_asks[app1]| 1))
    (= |released[app1]'| (+ |released[app1]| 1))
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| (+ |replacing[app1, node1]| (- 1)))
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step replace_pending(app1, node1)| () Bool
  (and
    |can replace_pending(app1, node1)|
    (= |state[app1]'| |state[app1]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| (+ |real_asks[app1]| (- 1)))
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| (+ |placeholders[app1, node1]| (- 1)))
    (= |replacing[app1, node1]'| (+ |replacing[app1, node1]| 1))
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step allocate_real(app1, node1)| () Bool
  (and
    |can allocate_real(app1, node1)|
    (= |state[app1]'| AppState.RUNNING)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| (+ |real_asks[app1]| (- 1)))
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| (+ |reals[app1, node1]| 1))))
(define-fun |step finish_pod(app1, node1)| () Bool
  (and
    |can finish_pod(app1, node1)|
    (=
      |state[app1]'|
      (ite
        (and (= |replacing[app1, node1]| 0) (= |reals[app1, node1]| 1) (= |real_asks[app1]| 0))
        AppState.WAITING
        AppState.RUNNING))
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| (+ |reals[app1, node1]| (- 1)))))
(define-fun |step clean_up(app1)| () Bool
  (and
    |can clean_up(app1)|
    (= |state[app1]'| |state[app1]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| true)
    (= |placeholders[app1, node1]'| 0)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| (+ |releasing[app1, node1]| |placeholders[app1, node1]|))
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step ask_late(app1)| () Bool
  (and
    |can ask_late(app1)|
    (= |state[app1]'| AppState.RUNNING)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| (+ |real_asks[app1]| 1))
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| false)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step complete(app1)| () Bool
  (and
    |can complete(app1)|
    (= |state[app1]'| AppState.COMPLETED)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| false)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step placeholder_timeout(app1)| () Bool
  (and
    |can placeholder_timeout(app1)|
    (= |state[app1]'| |state[app1]|)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| 0)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| (+ |releasing[app1, node1]| |placeholders[app1, node1]|))
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step confirm_ask_release(app1)| () Bool
  (and
    |can confirm_ask_release(app1)|
    (= |state[app1]'| |state[app1]|)
    (= |asks[app1]'| (+ |asks[app1]| (- 1)))
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| (+ |released[app1]| 1))
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step confirm_release(app1, node1)| () Bool
  (and
    |can confirm_release(app1, node1)|
    (=
      |state[app1]'|
      (ite
        (or (= |state[app1]| AppState.KILLED) (and (= |state[app1]| AppState.ACCEPTED) (= |releasing[app1, node1]| 1)))
        AppState.SUSPENDED
        (ite (and (= |state[app1]| AppState.ACCEPTED) (= |releasing[app1, node1]| 1)) AppState.KILLED |state[app1]|)))
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| (+ |released[app1]| 1))
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| (+ |releasing[app1, node1]| (- 1)))
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |step kill(app1)| () Bool
  (and
    |can kill(app1)|
    (= |state[app1]'| AppState.KILLED)
    (= |asks[app1]'| |asks[app1]|)
    (= |real_asks[app1]'| |real_asks[app1]|)
    (= |released[app1]'| |released[app1]|)
    (= |late[app1]'| |late[app1]|)
    (= |placeholders[app1, node1]'| |placeholders[app1, node1]|)
    (= |replacing[app1, node1]'| |replacing[app1, node1]|)
    (= |releasing[app1, node1]'| |releasing[app1, node1]|)
    (= |reals[app1, node1]'| |reals[app1, node1]|)))
(define-fun |some step| () Bool
  (or
    |step submit(app1)|
    |step allocate_placeholder(app1, node1)|
    |step replace(app1, node1)|
    |step confirm_on_same_node(app1, node1)|
    |step confirm_unschedulable(app1, node1)|
    |step replace_pending(app1, node1)|
    |step allocate_real(app1, node1)|
    |step finish_pod(app1, node1)|
    |step clean_up(app1)|
    |step ask_late(app1)|
    |step complete(app1)|
    |step placeholder_timeout(app1)|
    |step confirm_ask_release(app1)|
    |step confirm_release(app1, node1)|
    |step kill(app1)|))

; Guards of the actions, in state 1.
(define-fun |can submit(app1)'| () Bool (= |state[app1]'| AppState.NEW))
(define-fun |can allocate_placeholder(app1, node1)'| () Bool
  (and
    (< 0 |asks[app1]'|)
    (<
      (+ (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) |reals[app1, node1]'|)
      2)
    (= |state[app1]'| AppState.ACCEPTED)
    (= |releasing[app1, node1]'| 0)
    (>=
      1
      (+ (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) |reals[app1, node1]'|))
    (or
      (< |asks[app1]'| 2)
      (>=
        0
        (+
          (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|)
          |reals[app1, node1]'|)))))
(define-fun |can replace(app1, node1)'| () Bool
  (and
    (= |asks[app1]'| 0)
    (or (= |state[app1]'| AppState.ACCEPTED) (= |state[app1]'| AppState.RUNNING) (= |state[app1]'| AppState.WAITING))
    (< 0 |placeholders[app1, node1]'|)))
(define-fun |can confirm_on_same_node(app1, node1)'| () Bool (< 0 |replacing[app1, node1]'|))
(define-fun |can confirm_unschedulable(app1, node1)'| () Bool (< 0 |replacing[app1, node1]'|))
(define-fun |can replace_pending(app1, node1)'| () Bool
  (and (< 0 |placeholders[app1, node1]'|) (< 0 |real_asks[app1]'|)))
(define-fun |can allocate_real(app1, node1)'| () Bool
  (and
    (<
      (+ (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) |reals[app1, node1]'|)
      2)
    (>=
      1
      (+ (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) |reals[app1, node1]'|))
    (< 0 |real_asks[app1]'|)
    (= |placeholders[app1, node1]'| 0)))
(define-fun |can finish_pod(app1, node1)'| () Bool
  (and (= |state[app1]'| AppState.RUNNING) (< 0 |reals[app1, node1]'|)))
(define-fun |can clean_up(app1)'| () Bool
  (and
    (= |releasing[app1, node1]'| 0)
    (= |state[app1]'| AppState.WAITING)
    (< 0 |placeholders[app1, node1]'|)
    (= |replacing[app1, node1]'| 0)))
(define-fun |can ask_late(app1)'| () Bool (and (= |state[app1]'| AppState.WAITING) |late[app1]'|))
(define-fun |can complete(app1)'| () Bool
  (and
    (= |state[app1]'| AppState.WAITING)
    (= (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) 0)))
(define-fun |can placeholder_timeout(app1)'| () Bool
  (and
    (< 0 |asks[app1]'|)
    (= |state[app1]'| AppState.ACCEPTED)
    (= |releasing[app1, node1]'| 0)
    (= |replacing[app1, node1]'| 0)
    (< 0 (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|))
    (< (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) 2)))
(define-fun |can confirm_ask_release(app1)'| () Bool (and (< 0 |asks[app1]'|) (< 0 |releasing[app1, node1]'|)))
(define-fun |can confirm_release(app1, node1)'| () Bool (and (= |asks[app1]'| 0) (< 0 |releasing[app1, node1]'|)))
(define-fun |can kill(app1)'| () Bool (= |state[app1]'| AppState.SUSPENDED))

; Claim quota_never_exceeded (always), of state 1.
(define-fun |claim quota_never_exceeded'| () Bool
  (>=
    2
    (+ (+ (+ |placeholders[app1, node1]'| |replacing[app1, node1]'|) |releasing[app1, node1]'|) |reals[app1, node1]'|)))

; The invariant, in state 1.
(define-fun |the invariant'| () Bool |claim quota_never_exceeded'|)

; Check (expected: unsat): the invariant holds initially.
(push 1)
(assert |the start|)
(assert (not |the invariant|))
(check-sat)
(pop 1)

; Check (expected: unsat): submit preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step submit(app1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): allocate_placeholder preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step allocate_placeholder(app1, node1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): replace preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step replace(app1, node1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): confirm_on_same_node preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step confirm_on_same_node(app1, node1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): confirm_unschedulable preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step confirm_unschedulable(app1, node1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): replace_pending preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step replace_pending(app1, node1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): allocate_real preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step allocate_real(app1, node1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): finish_pod preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step finish_pod(app1, node1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): clean_up preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step clean_up(app1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): ask_late preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step ask_late(app1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): complete preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step complete(app1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): placeholder_timeout preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step placeholder_timeout(app1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): confirm_ask_release preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step confirm_ask_release(app1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): confirm_release preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step confirm_release(app1, node1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): kill preserves the invariant.
(push 1)
(assert |the invariant|)
(assert |step kill(app1)|)
(assert (not |the invariant'|))
(check-sat)
(pop 1)

; Check (expected: unsat): the invariant implies quota_never_exceeded.
(push 1)
(assert |the invariant|)
(assert (not |claim quota_never_exceeded|))
(check-sat)
(pop 1)
