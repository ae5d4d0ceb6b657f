package proposal

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// words returns a name as its words in lower case with underscores between and around
// them: "occurredAt" and "Occurred At" are both "_occurred_at_".
func words(name string) string {
	var b strings.Builder
	b.WriteByte('_')
	before := '_'
	for _, r := range strings.TrimSpace(name) {
		if !unicode.In(r, unicode.Letter, unicode.Mark, unicode.Digit) {
			r = '_'
		}
		if unicode.IsUpper(r) && (unicode.IsLower(before) || unicode.IsDigit(before)) {
			b.WriteByte('_')
		}
		if r != '_' || before != '_' {
			b.WriteRune(unicode.ToLower(r))
		}
		before = r
	}
	if before != '_' {
		b.WriteByte('_')
	}
	return b.String()
}

// hint gives a score to the field names that match a pattern. A positive score speaks for a role, such as the delivery
// ID, and a negative score speaks against it.
type hint struct {
	name  *regexp.Regexp
	score float64
}

func hints(pairs ...any) []hint {
	var all []hint
	for i := 0; i < len(pairs); i += 2 {
		all = append(all, hint{regexp.MustCompile(pairs[i].(string)), pairs[i+1].(float64)}) //nolint:forcetypeassert // written below
	}
	return all
}

// best returns the score of the first hint that matches name, which need not be the highest score. It returns 0 if no
// hint matches.
func best(all []hint, name string) float64 {
	for _, h := range all {
		if h.name.MatchString(name) {
			return h.score
		}
	}
	return 0
}

// names holds the patterns for field names and status values. Most patterns match the form that [words] returns, such
// as "_order_id_". unset and flag match raw values. For a generic name such as id, [field.score] also tries the name of
// the enclosing object.
type names struct {
	delivery, status, time, event, sequence, order, store, region, service, kind, table, outcome []hint
	promise, start, softDelete                                                                   []hint

	thing, noise, update, failure, back, toSender, generic, clock, province, item *regexp.Regexp
	operation, write, deletion, newRow, oldRow, unset, flag, dated                *regexp.Regexp
	builtin                                                                       *model.Lifecycle // with the Korean names
	stages                                                                        []stageRule
	attributes                                                                    []attributeRule
}

var vocabulary = sync.OnceValue(newNames) //nolint:gochecknoglobals // compiled once, never changed

// compoundName is the score of a name that only ends in the word for a dimension, such as deliveryRegion.
const compoundName = 0.5

// ownTimeWord is the lowest score of a name that means the time of the event itself, such as status_changed_at.
const ownTimeWord = 1.4

func newNames() names {
	const thing = `(delivery|shipment|parcel|package|tracking|tracker|fulfil+ment|consignment|waybill|배달|배송|운송장|송장)`
	const before, after = `^_((is|has|been|was|if|soft|logic|logical|logically|marked|as|for|row|record|order|delivery|shipment|parcel|gmt|date|dt|time|f|flag|fivetran|sdc|ab|cdc)_)*`,
		`(_?(at|on|time|date|ts|timestamp|datetime|dt|utc|unix|ms|flag|flg|yn|ind|indicator|mark|status|state|여부|일시|일자))*_$`
	const created = `_(created|creation|inserted|placed|ordered|purchased?|ctime)_|_(create|insert|add)_(time|date|at|ts)_|^_gmt_create_$|^_order_(date|day)_$|(생성|등록)_?(일시|시각|시간)`
	const identifier = `(_(id|no|number|code|name))?_$`
	korean, _ := input.BuiltinProfile("korean") // it is part of the program
	return names{
		builtin:  korean.Lifecycle(),
		generic:  regexp.MustCompile(`^_(id|uuid|no|number|code|name)_$`),
		province: regexp.MustCompile(`_(address|destination|dest|recipient|consignee|ship_to)_state(_code|_name)?_$`),
		item:     regexp.MustCompile(`_item_(id|uuid|no)_$`),
		clock:    regexp.MustCompile(`_(time|hours?|slot|window|period)_|시간|시각`),
		update:   regexp.MustCompile(`_(changed|updated?|refreshed)_$`),
		back:     regexp.MustCompile(`^_(is_)?(return|rto|reverse|반송|반품|회수)(ed|ing|_leg|_to_\w+)?_$`),
		toSender: regexp.MustCompile(`_(sender|shipper|seller|merchant|origin|back|reverse)_`),

		softDelete: hints( // negative for a flag that is set until the row is deleted
			before+`((is)?deleted?|deletion|del|removed?|discarded|destroyed|trashed|purged|erased|tombstoned?|삭제)`+after, 1.0,
			before+`(archived?|void|voided|hidden|inactive|disabled|deactivated|invalid|obsolete)`+after, 0.5,
			before+`(active|enabled?|valid|visible|alive|use|사용)`+after, -0.5,
		),
		unset:     regexp.MustCompile(`^((?i:false|f|0|n|no|null)|AA==|(0000-00-00|0001-01-01|1970-01-01|9999-12-31).*)$`),
		flag:      regexp.MustCompile(`^((?i:true|false|-?[012]|[tfyn]|yes|no)|A[AQ]==)$`),
		dated:     regexp.MustCompile(`_(at|on|time|date|ts|timestamp|datetime|dt|unix|ms)_|일시|일자`),
		operation: regexp.MustCompile(`_(op|operation|action|type|kind|event|event_name)_$`),
		write:     regexp.MustCompile(`^_(c|i|u|insert|update|upsert|modify)_$`),
		deletion:  regexp.MustCompile(`^_(d|del|(\w*(order|row|record|` + thing + `)_)?(deleted?|removed?|destroy(ed)?))_$`),
		newRow:    regexp.MustCompile(`^_(after|new(_(image|row|record|values?|data))?)_$`),
		oldRow:    regexp.MustCompile(`^_(before|old|prev|previous)(_(image|row|record|values?|data))?_$`),

		delivery: hints(
			`_type_id_|_(source|event|customer|user|member|account|courier|driver|rider|dasher|quote|developer|store|shop|merchant|schema|trace|request|payment|item|product)_(id|uuid|no|name|번호)_$`, -2.0,
			`(기사|고객|회원|이벤트|가게|매장|상품|결제)_?(id|번호|코드)`, -2.0,
			`^_`+thing+`_?(id|uuid|no|number|num|key|ref|reference|번호|id|식별자|코드|code)_$`, 1.5,
			`_`+thing+`_(id|uuid|no|number|num|key|ref|reference|code)_$`, 1.4,
			`^_(awb|tracking|waybill|운송장|송장)_$`, 1.3,
			`_(invoice|trip|job|task|dispatch|resource|aggregate|object)_?(id|uuid|no|number)_$`, 0.9,
			`_order_?(id|uuid|no|number|ref|code)_$|주문_?(번호|id|식별자|코드)`, 0.8,
			`^_(id|uuid|no|number|key|번호|식별자|subject)_$`, 0.5,
			`_(id|no|번호|식별자)_$`, 0.2,
			`(_at_|_time_|date|status|url|[^_]name|_(first|last|full|contact|recipient|receiver|sender)_name_)`, -1.0,
		),
		status: hints(
			`(previous|prev|old|before|이전|last)_?.*(status|state|상태)`, -1.5,
			`(payment|refund|quote|account|courier|driver|label|http|결제|환불).*(status|state|상태)`, -0.7,
			`^_(status|state|상태)_$|^_`+thing+`_?(status|state|상태)_$`, 1.5,
			`(status|state|상태)_(code|name|값|명|코드)?_?$`, 1.2,
			`(status|state|상태)|^_code_$`, 0.3,
			`^_(stage|phase|step|activity|milestone|단계|진행)_$`, 1.0,
			`^_(event_type|event_name|event|type|kind|action|tag|이벤트|구분|유형)_$|_(type_id|event_type|case)_$`, 0.6,
			`(message|detail|description|note|reason|city|country)`, -1.0,
		),
		time: hints(
			`(eta|estimat|expect|schedul|promis|planned|due|birth|expir|deadline|예상|예정|약속|window|until|first|quote)`, -1.5,
			`^_(occurred|happened|event|발생|이벤트)_?(at|on|time|timestamp|date|일시|시각|시간)?_$`, 1.5,
			`(status|state|상태)_?(changed_?|updated_?|변경)?_?(at|time|timestamp|date|일시|시각|시간)_$`, ownTimeWord,
			`^_(changed|change)_?(at|on|time)?_$|변경_?(일시|시각|시간)`, 1.2,
			`^_(timestamp|time|ts|at|datetime|date_time|date|일시|시각|시간)_$`, 1.2,
			`^_(last_|gmt_|date_)?(updated?|modified|modify|수정|갱신)_?(at|on|time|date|일시|시각|시간)?_$|^_[mu]time_$`, 1.1,
			`^_(sent|published|emitted|reported)_?(at|on|time)?_$`, 0.8,
			`^_(gmt_|date_)?(created?|inserted|생성|등록)_?(at|on|time|date|일시|시각|시간)?_$|^_ctime_$`, 0.6,
			`^_(valid|effective)_(from|since|start)_$`, 0.7,
			`(_at_$|time|date|일시|시각)`, 0.5,
		),
		event:    hints(`^_(event|message|msg|이벤트)_?(id|uuid|key|번호)_$`, 1.5, `^_(id|uuid)_$`, 0.7),
		sequence: hints(`^_(sequence|seq|revision|version|순번|버전)(_no|_number|_id)?_$`, 1.0, `(event|status|row)_(sequence|seq|version)_$`, 0.9),
		order:    hints(`^_(order|주문)_?(id|uuid|no|number|번호|코드)_$`, 1.5, `order_(id|uuid|no|number)_$`, 1.2),
		store: hints(`^_(store|shop|merchant|restaurant|branch|vendor|가게|매장|점포|업소|지점)_?(id|uuid|no|number|code|번호|코드)_$`, 1.5,
			`^_(store|shop|merchant|restaurant|가게|매장|점포)(_name|명)?_$`, 1.0,
			`^_(origin_)?(warehouse|depot|hub|fulfil+ment_cent(er|re)|seller|branch|창고|물류센터)(_?(id|code|name|명|코드))?_$`, 1.0,
			`_(store|shop|merchant|restaurant|branch|vendor|warehouse|depot|hub|seller)`+identifier, compoundName),
		region: hints(`^_(region|지역|권역)(_?(id|code|name|명|코드))?_$`, 1.5, `^_(area|zone|district|시도|시군구|구역)(_?(id|code|name|명|코드))?_$`, 1.2,
			`^_((destination|dest|to|delivery|shipping)_)?(country|province|market|국가)(_?(id|code|name|명|코드))?_$`, 1.1, `^_(city|도시|시)_$`, 0.9,
			`_(time|availability|aws|cloud)_`, 0.0, `_(region|area|zone|district|country|province|market|city)`+identifier, compoundName),
		service: hints(`^_(service|carrier|배달서비스|배송사|택배사|서비스)(_?(id|code|name|명|코드))?_$`, 1.5,
			`^_(courier_company|delivery_service|delivery_company|provider|slug|partner|대행사|배달대행사)(_?(id|code|name))?_$`, 1.1,
			`^_(courier|shipper|shipping_method|service_level)_$`, 1.0,
			`_(source|producer|payment)_`, 0.0, `_(service|carrier|provider|partner)`+identifier, compoundName),
		promise: hints(created, creationWord, `pick_?up|payment|invoice|billing|return|_(ship|dispatch|ready|min|earliest|starts?|from|eta|edd|est|estimated?|expected)_|픽업|결제|예상|예정`, -1.0,
			`promis|약속|보장`, promiseWord, `_(deadline|due|sla|no_later_than|deliver_by|delivery_by|latest_delivery|guaranteed|window|slot)_|마감|기한|납기`, 1.0),
		start: hints(`payment|invoice|billing|return|drop_?off|결제`, -1.0,
			`_(scheduled(_for|_at|_start|_time|_pickup(_at|_time)?)?|starts?_(at|after)|pickup_ready(_at|_dt)?|release_at|dispatch_after|not_before|no_earlier_than)_$|예약_?(일시|시각|시간)`, 1.0,
			`_(window|slot)_(start|from)_`, 0.8),
		kind:       hints(`^_(event_name|event|type|kind|description|topic|webhook_type|이벤트|유형|구분)_$|_(type_id|event_type|case)_$`, 1.0),
		table:      hints(`^_(table|table_name|collection|entity|entity_type|aggregate_?type|topic)_$`, 1.0),
		outcome:    hints(`_(success|successful|succeeded|ok|result|outcome)_$|성공|결과`, 1.0),
		attributes: newAttributeRules(),
		stages:     newStages(),
		thing:      regexp.MustCompile(`deliveries?|` + thing),
		noise:      regexp.MustCompile(`_(location|position|gps|ping|heartbeat|eta|rating|rated|review|reviewed|tip|tipped|settlement|settled|invoiced)_|위치|평점|리뷰|정산`),
		failure:    regexp.MustCompile(`^_(false|0|n|no)_$|fail|unsuccess|실패`),
	}
}

// stage is the meaning of a status: how far the delivery has progressed, and whether it has ended.
type stage struct {
	rank     int
	terminal bool
	name     string // also the name in the counts for a status that is not written in ASCII
}

// known reports whether the words of a status suggest a stage.
func (s stage) known() bool { return s.name != "" }

func (s stage) succeeds() bool { return s.name == "DELIVERED" }

// onRoad reports whether a parcel is moving in this stage, or has just failed to reach its customer.
func (s stage) onRoad() bool {
	return slices.Contains([]string{"PICKED_UP", "DELIVERING", "OUT_FOR_DELIVERY", "ATTEMPTED", "FAILED"}, s.name)
}

// stageRule gives a stage to the statuses whose words match a pattern. The first matching rule applies, so specific
// rules precede general rules: not_delivered must not match the rule for delivered.
type stageRule struct {
	words *regexp.Regexp
	stage
}

func newStages() []stageRule {
	var all []stageRule
	add := func(rank int, terminal bool, name, words string) {
		all = append(all, stageRule{regexp.MustCompile(words), stage{rank, terminal, name}})
	}
	add(12, false, "OPEN", `_(not|never|partial|partially|partly|awaiting)_|_(un|in)(fulfilled|finished|complete)|(cancel|return)\w*_request|미완료`)
	add(201, true, "CANCELLED", `cancel|void|reject|declin|취소|거절|반려`)
	add(75, false, "ATTEMPTED", `attempt|재배송|부재`)
	add(202, true, "RETURNED", `returned|return_to_sender|back_at_sender|return_(complete|delivered|done)|(반송|반품|회수)_?완료`)
	add(80, false, "RETURNING", `return|반송|반품|회수`)
	add(203, true, "FAILED", `fail|undeliver|lost|damaged|^_error_$|실패|분실|파손|불가`)
	add(204, true, "EXPIRED", `expired|abandoned|만료`)
	add(200, true, "DELIVERED", `_and_delivered_|handed_over_$|(collected|picked_?up|received)_by_(the_)?(customer|recipient|consignee)|dropped_off|drop_?off_(complete|done)|(배달|배송|전달|인도|납품|수령)_?완료|수취`)
	add(50, false, "PICKED_UP", `picked_?up|pick_?up_(complete|done)|collected|(픽업|수거|집화|집하|인수)_?완료`)
	add(70, false, "AT_DROPOFF", `(arriv|waiting|almost|near).*(drop|customer|destination|deliver)|drop_?off_arriv|(배달지|배송지|고객|목적지)_?도착`)
	add(40, false, "AT_PICKUP", `(arriv|waiting|almost|near|at).*pick|pick_?up_arriv|(available|ready)_for_pick|(픽업지|가게|매장)_?도착|조리_?완료`)
	add(66, false, "OUT_FOR_DELIVERY", `out_for_deliver|배송_?출발|배달_?출발`)
	add(30, false, "PICKUP_REQUESTED", `pick|픽업|수거|집화|집하`)
	add(10, false, "CREATED", `pre_transit|info_received|label`)
	add(60, false, "DELIVERING", `transit|delivering|shipp|drop_?off|on_the_way|en_?route|depart|on_?going|in_progress|(배달|배송|이동|운송)_?중|간선|출발`)
	add(15, false, "ASSIGNING", `search|assigning|unassigned|배차_?(중|대기|요청)`)
	add(20, false, "ASSIGNED", `assigned|confirm|accept|matched|allocated|배차|배정|수락`)
	add(72, false, "DELAYED", `delay|on_hold|exception|지연|보류|예외`)
	add(200, true, "DELIVERED", `_delivered_|^_((delivery|order|job|task|trip|shipment|parcel)_)?(completed?|finished|fulfilled|done|closed|완료|종료)_$`)
	add(10, false, "CREATED", `created|_new_|placed|pending|received|request|scheduled|registered|ordered|booked|submitted|open|생성|접수|신규|주문|대기|준비|결제`)
	return all
}
